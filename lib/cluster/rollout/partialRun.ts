/** What a run with `--target` or `--exclude` must not do. Only Pulumi knows which members it replaces or deletes. */
import { engineNamed } from "../../docker/engine.ts";
import { findImage } from "../../docker/images/pull.ts";
import { stopResourceName } from "../../naming/names.ts";
import { UserError } from "../../system/errors.ts";
import type { DesiredStack } from "../desiredStack.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { type Graph, settingOf } from "./graph.ts";
import { type ChangeInput, portHolders } from "./plan.ts";
import { hasPreStopCommand } from "./preStop.ts";

function refusal(risk: string, alternative: string): UserError {
  return new UserError(
    `With --target or --exclude, Pulumi could ${risk}. Run \`up\` without those options, or ${alternative}.`,
  );
}

/** The members that have a pending change, and that Pulumi does not certainly leave out. */
function changingMembers(graph: Graph, members: readonly PlannedMember[]): PlannedMember[] {
  const planned = graph.groups.flatMap((group) => group.members);
  return members.filter(({ name }) =>
    planned.some((other) => other.name === name && other.isExpected && !other.isSkipped),
  );
}

/** @throws UserError if a member could be stopped without its command, or stay stopped. */
export function checkPartialRun(
  { generations, recorded }: ChangeInput,
  graph: Graph,
  members: readonly PlannedMember[],
): void {
  const leaving = graph.leaving?.flat().find(({ handover }) => handover);
  if (leaving !== undefined) {
    const risk = `remove ${leaving.name} without its ${settingOf(leaving.handover!)}`;
    throw refusal(risk, `restore the count of ${leaving.group}`);
  }
  for (const member of changingMembers(graph, members)) {
    const { id, name, group, container } = member;
    if (
      hasPreStopCommand(member) &&
      generations.runs(name) &&
      !recorded.commands.has(stopResourceName(id))
    )
      throw refusal(
        `replace ${name} without its preStopCommand, which no \`up\` has recorded yet`,
        `first deploy that command without the other changes to ${group}`,
      );
    const holders = portHolders(generations, container.workload?.ports ?? []);
    const holder = holders.find((other) => other !== name);
    if (holder !== undefined)
      throw refusal(
        `stop ${holder} to give its host port to ${name}, and start neither`,
        `restore the ports of ${group}`,
      );
  }
}

/**
 * Call it when Pulumi is done with the images.
 *
 * @throws UserError if Pulumi could delete a member, and then fail to create the next.
 */
export async function checkPartialImages(
  { engines, generations }: ChangeInput & Pick<DesiredStack, "engines">,
  graph: Graph,
  members: readonly PlannedMember[],
): Promise<void> {
  const running = changingMembers(graph, members).filter(({ name }) => generations.runs(name));
  for (const { name, engine, container } of running) {
    if (await findImage(engineNamed(engines, engine), container.image)) continue;
    throw refusal(
      `delete ${name} although it has not built the new image ${container.image}`,
      "include the images, as with `--target '**Image**'`",
    );
  }
}
