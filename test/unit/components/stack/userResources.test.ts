import type * as pulumi from "@pulumi/pulumi";
import { setImmediate } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { Cluster } from "../../../../components/stack/cluster.ts";
import { interceptRegistrations } from "../../../../components/stack/pulumiInternals.ts";
import type { StackPlan } from "../../../../components/stack/stackPlan.ts";
import { watchUserResources } from "../../../../components/stack/userResources.ts";

vi.mock(import("../../../../components/stack/pulumiInternals.ts"), () => ({
  interceptRegistrations: vi.fn(),
}));
vi.mock(import("../../../../components/stack/runMode.ts"), () => ({ isReadOnlyRun: () => false }));

test.each([
  ["a running member", "seed", { name: "serf-dev-seed" }, true],
  ["the host agent's process", "host", {}, true],
  ["a new member", "joiner-4", { name: "serf-dev-joiner-4" }, false],
  ["another command of the cluster", "cleanup", {}, false],
])("whether %s waits for a user's resource", async (_, name, props, waits) => {
  const { cluster, keepApart } = watchUserResources({ options: {} } as Cluster);
  const [intercept] = vi.mocked(interceptRegistrations).mock.lastCall!;
  const [mark] = cluster.options.transformations!;
  mark!({ type: "test", name, props } as pulumi.ResourceTransformationArgs);
  keepApart({
    generations: { runs: (container: string) => container === "serf-dev-seed" },
    recordedCommands: new Set(["host", "cleanup"]),
  } as unknown as StackPlan);

  const resource = { type: "test", isCustom: true, isDeletedFirst: true };
  const ofUser: PromiseWithResolvers<void> = Promise.withResolvers();
  const register = vi.fn(() => Promise.resolve());
  const both = [
    intercept({ ...resource, name: "hello" }, () => ofUser.promise),
    intercept({ ...resource, name }, register),
  ];
  await setImmediate();
  expect(register).toHaveBeenCalledTimes(waits ? 0 : 1);
  ofUser.resolve();
  await Promise.all(both);
  expect(register).toHaveBeenCalledOnce();
});
