import { expect, test } from "vitest";
import { configSizeError, configSizeWarning } from "../../../../lib/settings/configSize.ts";

const withSecrets = (text: string) => ({ "serf:joiners": "3", "serf:secrets": text });

/** The most that `secrets` can have beside `joiners`. */
const room =
  128 * 1024 - 'PULUMI_CONFIG={"serf:config:joiners":"3","serf:config:secrets":""}\0'.length;

test.runIf(process.platform === "linux").each([
  ["x", 1],
  ["é", 2],
  ['"', 2],
  ["<", 6],
])("the limit is exact for %s, which takes %i bytes", (character, bytes) => {
  const count = Math.floor(room / bytes);
  expect(configSizeError(withSecrets(character.repeat(count)))).toBeUndefined();
  expect(configSizeError(withSecrets(character.repeat(count + 1)))).toMatch(
    /^The stack's configuration takes 12[89] kB \(its largest setting is secrets\), but on Linux Pulumi can pass at most 128 kB/,
  );
});

test("a configuration near the limit gets a warning", () => {
  expect(configSizeWarning(withSecrets("x".repeat(100 * 1024)))).toBeUndefined();
  expect(configSizeWarning(withSecrets("x".repeat(120 * 1024)))).toMatch(
    /takes 121 kB \(its largest setting is secrets\), .*"argument list too long"/,
  );
});
