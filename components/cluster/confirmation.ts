import * as pulumi from "@pulumi/pulumi";
import { describeDifferences } from "../../lib/cluster/observe/differences.ts";
import { containersOf, specOf } from "../../lib/cluster/plan/agents.ts";
import { confirmMembers, readDifferences } from "../../lib/cluster/rollout/confirmation.ts";
import { upCommand } from "../../lib/output/advice.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { isPartialRun, isReadOnlyRun } from "../runtime/runMode.ts";
import type { ScriptComponent } from "../runtime/runScript.ts";

/**
 * Ends an `up` with an error unless the members report what the settings declare. A partial run only says what they lack.
 *
 * @param checks the commands that wait for the members, and that have more to say if those fail.
 */
export async function confirmSettings(
  plan: StackPlan,
  checks: readonly ScriptComponent[],
): Promise<void> {
  if (isReadOnlyRun()) return;
  const { agents, generations } = plan;
  const haveReported = [...containersOf(agents)].every(
    ([name, container]) =>
      generations.hasReportedSettings(name) && !generations.isReplaced(name, specOf(container)),
  );
  // That was before the planning, which keeps an `up` without changes from asking twice.
  if (haveReported && !isPartialRun()) return;
  await Promise.all(checks.map(({ command }) => knownValue(command.urn)));
  const differences = await (isPartialRun() ? readDifferences(plan) : confirmMembers(plan));
  if (differences.length === 0) return;
  const lines = describeDifferences(differences).join("\n");
  if (!isPartialRun()) {
    throw new pulumi.RunError(
      `Not all members run what the settings declare. Their logs may say why, and ${upCommand()} tries again.\n${lines}`,
    );
  }
  await pulumi.log.warn(
    `This run has applied only a part of the settings. An \`up\` without --target and --exclude applies the rest.\n${lines}`,
  );
}
