/** Runs the `preStopCommand` of a member that serves, and that is certain to stop next. */
import { upCommand } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { hasWorkload } from "../containers/readiness.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { runInMember } from "./handover.ts";
import { handoverOf } from "./leaveOrder.ts";
import type { ScheduledMember } from "./member.ts";
import type { ChangeInput } from "./plan.ts";

export function hasPreStopCommand({ container }: PlannedMember): boolean {
  return Boolean(container.workload?.preStopCommand.length);
}

/**
 * @returns whether it was due.
 * @throws UserError if it fails.
 */
export async function runPreStopCommand(
  { generations, settings }: ChangeInput,
  { isServing }: ScheduledMember,
  { name, group, container }: PlannedMember,
): Promise<boolean> {
  const handover = handoverOf(container.workload, settings);
  const found = generations.container(name);
  // A group that is getting its first workload still has plain agents.
  if (!isServing || !handover?.preStopCommand?.length || !found || !hasWorkload(found))
    return false;
  const problem = await runInMember(found, group, "preStopCommand", handover);
  if (problem === undefined) return true;
  throw new UserError(
    `${name} stays, because groups.${group}.workload.preStopCommand ${problem}\n${upCommand()} runs it again. To ` +
      `replace the member without it, first run \`docker stop ${name}\` on its Docker engine.`,
  );
}
