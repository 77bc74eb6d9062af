/** Derives from the plan how each member is created and replaced, so that the components do not depend on the plan. */
import type * as pulumi from "@pulumi/pulumi";
import { type AgentContainer, agentVolumeOf } from "../../lib/cluster/containers/description.ts";
import { recordedPortsOf } from "../../lib/cluster/containers/ports.ts";
import type {
  MemberFiles,
  MemberPreparationInput,
} from "../../lib/cluster/containers/preparation.ts";
import { secretFilesOf } from "../../lib/cluster/containers/userContainer.ts";
import type { PlannedVolume } from "../../lib/cluster/data/volumes.ts";
import { digestsOf } from "../../lib/cluster/files/volumeFiles.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { handoverOf } from "../../lib/cluster/rollout/leaveOrder.ts";
import { isSeedLast } from "../../lib/cluster/rollout/plan.ts";
import type { Mount } from "../../lib/docker/mounts.ts";
import { generationLabel, groupLabel, originLabels, pathLabel } from "../../lib/naming/labels.ts";
import { preparationName } from "../../lib/naming/names.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { imageVolume } from "../../lib/naming/volumes.ts";
import { fromImageMounts, type ImageMounts, volumesOf } from "./dataVolumes.ts";
import type { MemberLifecycle } from "./member.ts";

/** @param volumes the volumes of all workloads, by their names on the engine. */
export function memberLifecycle(
  plan: StackPlan,
  member: PlannedMember,
  volumes: ReadonlyMap<string, pulumi.Resource>,
  imageMounts: ImageMounts,
): MemberLifecycle {
  const { generations, change, groupContainers, settings } = plan;
  const { name, container } = member;
  const { recorded } = generations;
  const generation = generations.ofContainer(name);
  const isReplaced = generations.isReplaced(name, specOf(container));
  const dataVolumes = volumesOf(plan, member);
  return {
    generation,
    recordedId: recorded.containerIds.get(name),
    recordedPorts: isReplaced ? [] : recordedPortsOf(generations, name),
    secretFiles: container.workload && secretFilesOf(container.workload, settings.secrets),
    slot: change.addMember(member),
    upstream:
      container.workload && groupContainers.on({ name: member.engine }, container.workload.after),
    isReplacedLast: member.group === "seed" && isSeedLast(plan, member),
    imageMounts,
    preparation: needsPreparation(plan, member)
      ? fromImageMounts(imageMounts, (mounts) => preparationOf(plan, member, dataVolumes, mounts))
      : undefined,
    handover: handoverOf(container.workload, settings),
    volumes: dataVolumes.map(({ name }) => volumes.get(name)!),
  };
}

/** Every workload has the command, which creates the volume of its agent. */
function needsPreparation(
  { generations, recordedCommands }: StackPlan,
  { id, displaces = [], container: { ownMounts = [], workload } }: PlannedMember,
): boolean {
  return (
    workload !== undefined ||
    ownMounts.length > 0 ||
    displaces.some((other) => generations.runs(other)) ||
    // A recorded command stays, or the next preview would show its deletion.
    recordedCommands.has(preparationName(id))
  );
}

function preparationOf(
  { agents, generations, labels, ownership }: StackPlan,
  { name, group, displaces = [], container }: PlannedMember,
  dataVolumes: readonly PlannedVolume[],
  imageMounts: readonly Mount[],
): MemberPreparationInput {
  const { ownMounts = [], workload } = container;
  const ports = (workload?.ports ?? []).map(({ port, protocol }) => `${port}/${protocol}`);
  const volumeLabels = { ...labels, ...originLabels(ownership) };
  // Not the planned labels, some of which come from the state: the input would change once the volume is recorded.
  const declared = dataVolumes.map(({ name, path, labels: { [generationLabel]: generation } }) => ({
    name,
    labels: {
      ...volumeLabels,
      ...(generation && { [generationLabel]: generation }),
      [pathLabel]: path,
    },
  }));
  const data = [
    ...declared,
    ...imageMounts.map((mount) => imageVolume(mount, { ...volumeLabels, [groupLabel]: group })),
  ];
  const mounts = [...dataVolumes, ...imageMounts];
  return {
    labels,
    volumes: workload ? [agentVolumeOf(container)] : ownMounts.map(({ volume }) => volume),
    volumeLabels,
    displaces,
    ...(data.length > 0 && {
      data,
      files: filesOf(container, mounts, agents.seed.container.image),
    }),
    ...(ports.length > 0 && { claims: { member: name, ports } }),
    generation: generations.ofContainer(name),
  };
}

/** Also without `files`: the volumes may have those of an earlier `up`, or of a stack that was destroyed. */
function filesOf(
  container: AgentContainer,
  mounts: readonly Mount[],
  toolImage: string,
): MemberFiles {
  const { name: member, group, image, workload } = container;
  const volumes = Object.fromEntries(mounts.map(({ path, name }) => [path, name]));
  const digests = digestsOf(workload!.uploads);
  return { member, spec: specOf(container), image, toolImage, group, volumes, digests };
}
