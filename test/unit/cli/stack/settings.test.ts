import { expect, test, vi } from "vitest";
import { readSettings, stackSettings } from "../../../../cli/stack/settings.ts";
import { table } from "../../../../lib/settings/table.ts";
import { run } from "../../../../lib/system/run.ts";

vi.mock("../../../../cli/backend/runPulumi.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: () => run("sleep", ["9"], { timeout: 1 }),
}));

test("a Pulumi that times out without output is reported as the cause", async () => {
  await expect(readSettings("dev", {})).rejects.toThrow(
    "Pulumi cannot read the configuration of stack dev: sleep 9: did not answer in time",
  );
});

test("an empty string is unset, a secret without a value is set, and a flag with an invalid value is on", () => {
  const settings = stackSettings({
    "serf:dockerHost": { value: "" },
    "serf:gossipKey": { secret: true },
    "serf:protect": { value: "yes" },
    "serf:retainData": { value: "false" },
  });
  expect(settings.textOf("dockerHost")).toBeUndefined();
  expect(settings.isSet("dockerHost")).toBe(false);
  expect(settings.isSet("gossipKey")).toBe(true);
  expect(settings.protect).toBe(true);
  expect(settings.retainData).toBe(false);
  expect(stackSettings({}).protect).toBe(false);
});

test("a setting is read as the table reads it", () => {
  const balancer = '{"haproxy":{"global":"\\"maintenance\\": true"},"maintenance":"false"}';
  expect(stackSettings({ "serf:balancer": { value: balancer } })).toMatchObject({
    balancer: { maintenance: false },
    convergenceTimeout: Number(table.convergenceTimeout.default),
  });
});
