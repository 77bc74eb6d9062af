/** Derives the member components' arguments from the plan, so that the components do not depend on the plan. */
import type * as pulumi from "@pulumi/pulumi";
import type { MemberPreparationInput } from "../../lib/cluster/containers/preparation.ts";
import { secretFilesOf } from "../../lib/cluster/containers/workload.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { originLabels } from "../../lib/naming/labels.ts";
import { preparationName } from "../../lib/naming/names.ts";
import { hasEngineList } from "../../lib/settings/engines.ts";
import { awaited, type StackPlan } from "../stack/stackPlan.ts";
import type { StackEngines } from "./engines.ts";
import type { JoinerArgs } from "./joiners.ts";
import type { MemberArgs, Members } from "./member.ts";
import type { SeedArgs } from "./seed.ts";

export function memberArgs(
  { labels, generations, change, settings }: StackPlan,
  engines: StackEngines,
  member: PlannedMember,
): MemberArgs {
  const { id, name, container } = member;
  const { recorded } = generations;
  const generation = generations.ofContainer(name);
  return {
    id,
    container,
    engine: engineNamed(engines, member.engine),
    labels,
    generation,
    recordedId: recorded.containerIds.get(name),
    isUnchanged:
      recorded.containers.get(name) === generation &&
      recorded.specs.get(name) === specOf(container),
    secretFiles: container.workload && secretFilesOf(container.workload, settings.secrets),
    slot: change?.slotOf(name),
  };
}

export function seedArgs(plan: StackPlan, engines: StackEngines): SeedArgs {
  const { seed } = plan.agents;
  const isRolling = plan.settings.maxUnavailable !== undefined;
  return {
    member: memberArgs(plan, engines, seed),
    // Not from `plan.change`, which a preview lacks: a saved plan must have the same dependencies as its `up`.
    isReplacedLast: isRolling && plan.generations.isReplaced(seed.name, specOf(seed.container)),
  };
}

export function joinerArgs(plan: StackPlan, engines: StackEngines, index: number): JoinerArgs {
  const joiner = plan.agents.joiners[index]!;
  return {
    ...memberArgs(plan, engines, joiner),
    leaveQueue: joiner.turn,
    preparation: preparationOf(plan, joiner),
  };
}

/** @param firstHost the host's agent, if the other members join it. */
export function seedOptions(
  plan: StackPlan,
  [{ link, storage }]: StackEngines,
  firstHost: Members | undefined,
): pulumi.ComponentResourceOptions {
  return { ...link, dependsOn: [storage, ...awaited(plan, firstHost)] };
}

/**
 * With several engines a joiner depends on its own engine only, so that a lost engine can be dropped from the state.
 */
export function joinersOptions(
  plan: StackPlan,
  engines: StackEngines,
  firstHost: Members | undefined,
): pulumi.ComponentResourceOptions {
  return hasEngineList(plan.settings)
    ? plan.cluster.options
    : seedOptions(plan, engines, firstHost);
}

function preparationOf(
  { generations, labels, ownership, recordedCommands }: StackPlan,
  { id, name, displaces = [], container: { ownMounts = [], workload } }: PlannedMember,
): MemberPreparationInput | undefined {
  const ports = (workload?.ports ?? []).map(({ port, protocol }) => `${port}/${protocol}`);
  const isNeeded =
    ownMounts.length + ports.length > 0 || displaces.some((other) => generations.runs(other));
  // A recorded command stays, or the next preview would show its deletion.
  if (!isNeeded && !recordedCommands.has(preparationName(id))) return undefined;
  return {
    labels,
    volumes: ownMounts.map(({ volume }) => volume),
    volumeLabels: { ...labels, ...originLabels(ownership) },
    displaces,
    ...(ports.length > 0 && { claims: { member: name, ports } }),
    generation: generations.ofContainer(name),
  };
}
