import * as pulumi from "@pulumi/pulumi";
import type { RecordedState } from "../../lib/cluster/state/recorded.ts";
import type { StackOutputs } from "./outputs.ts";
import { isReadOnlyRun, savedPlan } from "./runMode.ts";

const clusterOutputs: Record<keyof StackOutputs, true> = {
  image: true,
  seed: true,
  joiners: true,
  host: true,
  members: true,
  network: true,
};

/**
 * If Pulumi stops before the program has returned, it keeps the stack's outputs, but prints them as removed, below the
 * error. It takes the last outputs that a program registers, so this registers the previous ones for the time being.
 */
export function keepOutputs({ resources }: RecordedState): void {
  const stack = pulumi.runtime.getStackResource();
  const { outputs = {} } = resources.find(({ type }) => type === "pulumi:pulumi:Stack") ?? {};
  // A user's output may be a secret, which a program cannot tell from the state. A plan expects the new outputs.
  const isSafe =
    Object.keys(outputs).every((name) => name in clusterOutputs) && savedPlan() === undefined;
  if (stack && isSafe && !isReadOnlyRun()) pulumi.runtime.registerResourceOutputs(stack, outputs);
}
