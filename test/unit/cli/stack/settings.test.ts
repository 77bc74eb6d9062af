import { expect, test, vi } from "vitest";
import { readSettings, StackSettings } from "../../../../cli/stack/settings.ts";
import { run } from "../../../../lib/system/run.ts";

vi.mock("../../../../cli/stack/stack.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: () => run("sleep", ["9"], { timeout: 1 }),
}));

test("a Pulumi that times out without output is reported as the cause", async () => {
  await expect(readSettings("dev", {})).rejects.toThrow(
    "Pulumi cannot read the configuration of stack dev: sleep 9: did not answer in time",
  );
});

test("an empty string is unset, a secret without a value is set, and a flag with an invalid value is on", () => {
  const settings = new StackSettings({
    "serf:dockerHost": { value: "" },
    "serf:gossipKey": { secret: true },
    "serf:protect": { value: "yes" },
    "serf:retainData": { value: "false" },
  });
  expect(settings.value("dockerHost")).toBeUndefined();
  expect(settings.isSet("dockerHost")).toBe(false);
  expect(settings.isSet("gossipKey")).toBe(true);
  expect(settings.wants("protect")).toBe(true);
  expect(settings.wants("retainData")).toBe(false);
  expect(new StackSettings({}).wants("protect")).toBe(false);
});
