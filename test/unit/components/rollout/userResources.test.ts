import type * as pulumi from "@pulumi/pulumi";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Cluster } from "../../../../components/runtime/cluster.ts";
import { interceptRegistrations } from "../../../../components/runtime/pulumiInternals.ts";
import { withUserTasks } from "../../../../components/rollout/userResources.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), () => ({
  interceptRegistrations: vi.fn(),
}));
vi.mock(import("../../../../components/runtime/runMode.ts"), () => ({
  isReadOnlyRun: () => false,
}));

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

/** A program whose cluster has the resource `seed`, while the rollout has handed a member to Pulumi. */
function duringReplacement() {
  const { options, userTasks } = withUserTasks({ options: {} } as Cluster);
  const [intercept] = vi.mocked(interceptRegistrations).mock.lastCall!;
  options.transformations![0]!({ type: "test", name: "seed" } as pulumi.ResourceTransformationArgs);
  userTasks!.setBlocked(true);
  const declare = (name: string, isCustom = true) => {
    const register = vi.fn(() => new Promise<void>(() => undefined));
    void intercept({ type: "test", name, isCustom }, register);
    return register;
  };
  return { declare, userTasks: userTasks! };
}

test("only a user's custom resource waits for the member", async () => {
  const { declare, userTasks } = duringReplacement();
  const resources = [declare("seed"), declare("component", false), declare("hello")];
  const calls = () => resources.map(({ mock }) => mock.calls.length);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([calls(), userTasks.holdsMembers]).toEqual([[1, 1, 0], true]);
  userTasks.setBlocked(false);
  await vi.advanceTimersByTimeAsync(0);
  expect([calls(), userTasks.running]).toEqual([[1, 1, 1], ["hello"]]);
});

test("it does not wait for a member that does not reach Pulumi, since that may depend on it", async () => {
  const register = duringReplacement().declare("hello");
  await vi.advanceTimersByTimeAsync(2000);
  expect(register).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1000);
  expect(register).toHaveBeenCalledOnce();
});
