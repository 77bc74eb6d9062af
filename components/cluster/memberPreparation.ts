/** The command that runs right before a joiner's container is created, to prepare its volumes and free its ports. */
import type * as pulumi from "@pulumi/pulumi";
import { type AgentContainer, agentVolumeOf } from "../../lib/cluster/containers/description.ts";
import type {
  MemberFiles,
  MemberPreparationInput,
} from "../../lib/cluster/containers/preparation.ts";
import { preparationRecord } from "../../lib/cluster/data/usedVolumes.ts";
import type { PlannedVolume } from "../../lib/cluster/data/volumes.ts";
import { digestsOf } from "../../lib/cluster/files/volumeFiles.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import type { Mount } from "../../lib/docker/mounts.ts";
import { storedVariables } from "../../lib/docker/storedEngines.ts";
import { generationLabel, groupLabel, originLabels, pathLabel } from "../../lib/naming/labels.ts";
import { preparationName } from "../../lib/naming/names.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { imageVolume } from "../../lib/naming/volumes.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import { runScript } from "../runtime/runScript.ts";
import type { ClusterBase } from "./clusterBase.ts";
import { fromImageMounts, volumesOf } from "./dataVolumes.ts";

/**
 * @param needed what the joiner's container depends on, so that `--exclude-dependents` leaves out both or neither.
 * @returns no resource if there is nothing to prepare.
 */
export function declarePreparation(
  base: ClusterBase,
  joiner: PlannedMember,
  needed: readonly pulumi.Input<pulumi.Resource>[],
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const { plan } = base;
  if (!needsPreparation(plan, joiner)) return [];
  const engine = engineNamed(base.engines, joiner.engine);
  const dataVolumes = volumesOf(plan, joiner);
  const preparation = fromImageMounts(base.imageMounts.get(joiner.name) ?? [], (mounts) =>
    preparationOf(plan, joiner, dataVolumes, mounts),
  );
  // It may stop the member, or the container that has its volumes or ports.
  const slot = plan.change.slotOf(joiner.name);
  const input = slot.ready.then(() => preparation);
  const create = slot.ready.then(() => (slot.isChangeSkipped ? undefined : "memberPreparation"));
  const environment = storedVariables(engine);
  const identity = { role: "preparation", group: joiner.group, engine: joiner.engine } as const;
  const run = { identity, create, input, foldsInput: true, environment };
  const volumes = dataVolumes.map(({ name }) => base.volumes.get(name)!);
  const upstream = plan.groupContainers.on(engine, joiner.container.workload?.after ?? []);
  const dependsOn = [...needed, ...volumes, promised(upstream)];
  return [runScript(preparationName(joiner.id), run, { parent, dependsOn })];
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
  { agents, generations, labels, names, ownership }: StackPlan,
  { id, name, group, engine, displaces = [], container }: PlannedMember,
  dataVolumes: readonly PlannedVolume[],
  imageMounts: readonly Mount[],
): MemberPreparationInput {
  const { ownMounts = [], workload } = container;
  const ports = (workload?.ports ?? []).map(({ port, protocol }) => `${port}/${protocol}`);
  const volumeLabels = { ...labels, ...originLabels(ownership) };
  // Not the planned labels, some of which come from the state: the input would change once the volume is recorded.
  const declared = dataVolumes.map(({ name, path, labels }) => {
    // A restored volume has no generation, which an offline preview cannot see.
    const generation = labels[generationLabel] ?? generations.recorded.volumes.get(name);
    const own = { ...(generation && { [generationLabel]: generation }), [pathLabel]: path };
    return { name, labels: { ...volumeLabels, ...own } };
  });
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
      ...preparationRecord(engine, [`${names.prefix}-${id}`], workload!.detachedVolumes),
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
