import { expect, test } from "vitest";
import { configSizeWarning } from "../../../../lib/settings/configSize.ts";

const withSecrets = (text: string) => ({ "serf:joiners": "3", "serf:secrets": text });

test.each([
  ["x", 1],
  ["é", 2],
  ['"', 2],
  ["<", 6],
])("%s counts as %i bytes", (character, bytes) => {
  const secrets = character.repeat((120 * 1024) / bytes);
  expect(configSizeWarning(withSecrets(secrets))).toContain("takes 121 kB");
});

test("a configuration near the limit gets a warning", () => {
  expect(configSizeWarning(withSecrets("x".repeat(100 * 1024)))).toBeUndefined();
  expect(configSizeWarning(withSecrets("x".repeat(120 * 1024)))).toMatch(
    /takes 121 kB \(its largest setting is secrets\), .*"argument list too long"/,
  );
});
