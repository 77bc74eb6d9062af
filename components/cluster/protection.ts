import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { protectionType } from "../../lib/naming/resourceTypes.ts";
import { packagesCommand } from "../../lib/host/packageFolder.ts";
import type { TeardownInput } from "../../lib/cluster/teardown/teardown.ts";
import { qualifiedStackName } from "../stack/identity.ts";
import type { StackPlan } from "../stack/plan.ts";
import { runProgram, toJson } from "../stack/runProgram.ts";

/**
 * Prevents a cluster from being destroyed if its settings or Pulumi's options protect it. This depends on all other
 * parts, so that a destroy begins with it and fails before anything is deleted. It is a resource of its own because a
 * protected resource cannot be replaced, which any other may have to be.
 *
 * For the same reason its command is the first step of a destroy. It checks that the packages are installed and that no
 * other container is in the way, and it saves data that Docker would delete.
 */
export function declareProtection(
  plan: StackPlan,
  parts: readonly (pulumi.Resource | undefined)[],
): void {
  const { cluster, nameOf, settings } = plan;
  const options = {
    ...plan.engine,
    protect: settings.protect || cluster.isProtected,
    dependsOn: parts.filter((part) => part !== undefined),
  };
  const parent = new pulumi.ComponentResource(protectionType, nameOf("protection"), {}, options);
  const { line, environment } = packagesCommand();
  const stdin = toJson(teardownInput(plan));
  const args = { delete: line, environment, stdin, logging: "stderr" } as const;
  new local.Command(nameOf("packages"), args, { parent });
}

/** Declares the last step of a destroy, which removes what a killed `up` has created but not recorded. */
export function declareCleanup(plan: StackPlan): pulumi.Resource {
  const run = { delete: "cleanup", input: teardownInput(plan) };
  const transforms = plan.engine.transforms ?? [];
  return runProgram(plan.nameOf("cleanup"), run, { ...plan.cluster.options, transforms });
}

function teardownInput({ labels, agents, settings }: StackPlan): TeardownInput {
  const pulumiStack = qualifiedStackName();
  return { labels, engines: agents.engines, retainData: settings.retainData, pulumiStack };
}
