/** Derives from the plan how each member is created and replaced, so that the components do not depend on the plan. */
import type * as pulumi from "@pulumi/pulumi";
import { recordedPortsOf } from "../../lib/cluster/containers/ports.ts";
import type {
  LabelledVolume,
  MemberPreparationInput,
} from "../../lib/cluster/containers/preparation.ts";
import { secretFilesOf } from "../../lib/cluster/containers/userContainer.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { originLabels } from "../../lib/naming/labels.ts";
import { preparationName } from "../../lib/naming/names.ts";
import type { StackPlan } from "../stack/stackPlan.ts";
import { volumesOf } from "./dataVolumes.ts";
import type { MemberLifecycle } from "./member.ts";

/** @param volumes the volumes of all workloads, by their names on the engine. */
export function memberLifecycle(
  plan: StackPlan,
  member: PlannedMember,
  volumes: ReadonlyMap<string, pulumi.Resource>,
): MemberLifecycle {
  const { generations, change, settings } = plan;
  const { name, container } = member;
  const { recorded } = generations;
  const generation = generations.ofContainer(name);
  const isReplaced = generations.isReplaced(name, specOf(container));
  const dataVolumes = volumesOf(plan, member).map(({ name, labels }) => ({ name, labels }));
  return {
    generation,
    recordedId: recorded.containerIds.get(name),
    recordedPorts: isReplaced ? [] : recordedPortsOf(generations, name),
    secretFiles: container.workload && secretFilesOf(container.workload, settings.secrets),
    slot: change?.slotOf(name),
    // Not from `change`, which a preview lacks: a saved plan must have the same dependencies as its `up`.
    isReplacedLast: settings.maxUnavailable !== undefined && isReplaced,
    preparation: preparationOf(plan, member, dataVolumes),
    volumes: dataVolumes.map(({ name }) => volumes.get(name)!),
  };
}

function preparationOf(
  { generations, labels, ownership, recordedCommands }: StackPlan,
  { id, name, displaces = [], container: { ownMounts = [], workload } }: PlannedMember,
  dataVolumes: readonly LabelledVolume[],
): MemberPreparationInput | undefined {
  const ports = (workload?.ports ?? []).map(({ port, protocol }) => `${port}/${protocol}`);
  const isNeeded =
    ownMounts.length + ports.length > 0 || displaces.some((other) => generations.runs(other));
  // A recorded command stays, or the next preview would show its deletion.
  if (!isNeeded && !recordedCommands.has(preparationName(id))) return undefined;
  return {
    labels,
    volumes: workload ? [] : ownMounts.map(({ volume }) => volume),
    volumeLabels: { ...labels, ...originLabels(ownership) },
    displaces,
    ...(dataVolumes.length > 0 && { data: dataVolumes }),
    ...(ports.length > 0 && { claims: { member: name, ports } }),
    generation: generations.ofContainer(name),
  };
}
