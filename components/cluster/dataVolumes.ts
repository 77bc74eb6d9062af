/** The volumes with the data of apps and workloads. Pulumi never deletes one: only the user may. */
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { ownMounts } from "../../lib/cluster/containers/volumes.ts";
import { imageMounts } from "../../lib/cluster/data/imageFolders.ts";
import { workloadData } from "../../lib/cluster/data/instanceData.ts";
import { recordLastUse } from "../../lib/cluster/data/lastUse.ts";
import { type PlannedVolume, planVolume } from "../../lib/cluster/data/volumes.ts";
import type { PlannedMember } from "../../lib/cluster/plan/agents.ts";
import { keepsContainer } from "../../lib/cluster/rollout/plan.ts";
import type { Mount } from "../../lib/docker/mounts.ts";
import { labelList } from "../../lib/naming/labels.ts";
import { appType } from "../../lib/naming/resourceTypes.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { type GivenIdentity, identify } from "../runtime/resourceRecord.ts";
import { isReadOnlyRun, isUnitTest } from "../runtime/runMode.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import type { StackEngines } from "./engines.ts";
import type { Images } from "./images.ts";

type VolumeArgs = Pick<PlannedVolume, "resource" | "name" | "labels"> &
  Partial<Pick<PlannedVolume, "isAdopted">> &
  Pick<GivenIdentity, "group">;

export function declareDataVolume(
  { resource, name, labels, isAdopted, group }: VolumeArgs,
  opts: pulumi.CustomResourceOptions,
): docker.Volume {
  const volume = new docker.Volume(
    resource,
    { name, labels: labelList(labels) },
    {
      ...opts,
      deleteBeforeReplace: true,
      retainOnDelete: true,
      // A user may have created the volume with options, which a refresh records.
      ignoreChanges: ["driverOpts", ...(isAdopted ? ["labels"] : [])],
    },
  );
  return identify(volume, { role: "dataVolume", ...(group && { group }) });
}

/** The outputs of a component with volumes. A refresh drops a deleted volume from the state, but leaves its name here. */
export function volumeRecord(volumes: readonly docker.Volume[]): pulumi.Inputs {
  // A volume's ID is its name, but one that Pulumi has skipped has no ID. An unknown value must not reach the state.
  const names = volumes.map(({ id }) => (pulumi.runtime.isDryRun() ? id : knownValue(id)));
  return names.length === 0 ? {} : { volumes: names };
}

interface DataVolumesArgs {
  /** Without an engine's name, a volume is on the first engine. */
  readonly volumes: readonly (VolumeArgs & { readonly engine: string | undefined })[];
  /** The stack's Docker engines. */
  readonly engines: StackEngines;
}

/** Volumes that no app declares. */
class DataVolumes extends pulumi.ComponentResource {
  /** By their names on the engine. */
  readonly volumes: ReadonlyMap<string, docker.Volume>;

  constructor(name: string, args: DataVolumesArgs, opts: pulumi.ComponentResourceOptions) {
    // The parent's type is part of a URN. So a volume stays the same resource when an app, a workload or nothing uses it.
    super(appType, name, {}, opts);

    const { volumes, engines } = args;
    this.volumes = new Map(
      volumes.map((volume) => {
        const { link } = engines.find(({ name }) => name === volume.engine) ?? engines[0];
        const options = { parent: this, provider: link.providers.docker };
        return [volume.name, declareDataVolume(volume, options)];
      }),
    );
    this.registerOutputs(volumeRecord([...this.volumes.values()]));
  }
}

/** The volumes of a member's workload. */
export function volumesOf(plan: StackPlan, { id, group, engine, container }: PlannedMember) {
  const mounts = container.workload ? ownMounts(plan.names.prefix, id, container.workload) : [];
  return mounts.map((mount) => ({ ...planVolume(plan, mount), group, engine }));
}

/** A member's volumes for the folders of its image. The promise has undefined if a preview does not know them. */
export type ImageMounts = readonly Mount[] | Promise<readonly Mount[] | undefined>;

/** An input that depends on them. It is a plain value if possible, and never makes a resource depend on the image. */
export function fromImageMounts<T>(
  mounts: ImageMounts,
  derive: (mounts: readonly Mount[]) => T,
): T | pulumi.Output<T> {
  if (!(mounts instanceof Promise)) return derive(mounts);
  return pulumi
    .output(mounts)
    .apply((known) => (known ? derive(known) : pulumi.runtime.unknownValue) as T);
}

/** A container that stays must not wait for its image: Pulumi would plan to replace it if its volumes were unknown. */
export function imageMountsOf(plan: StackPlan, { workloads }: Images): Map<string, ImageMounts> {
  const data = workloadData(plan, plan.agents.joiners);
  const mountsOf = (member: PlannedMember): ImageMounts => {
    const own = data.get(member.name);
    if (own === undefined || isUnitTest()) return [];
    if (keepsContainer(plan, member)) return imageMounts(own);
    return workloads.get(member.group)!.mounts.then((mounts) => mounts?.get(member.name));
  };
  return new Map(plan.agents.joiners.map((member) => [member.name, mountsOf(member)]));
}

/** @returns the volumes of all workloads, by their names on the engine. */
export function declareWorkloadVolumes(
  plan: StackPlan,
  engines: StackEngines,
): ReadonlyMap<string, docker.Volume> {
  const volumes = plan.agents.joiners.flatMap((member) => volumesOf(plan, member));
  return declareUnlessEmpty(plan, "workload-volumes", { volumes, engines })?.volumes ?? new Map();
}

/**
 * Declares the volumes of removed members, instances and entries.
 *
 * @param ofLayer the names of the volumes that the layer declares.
 */
export function declareKeptVolumes(
  plan: StackPlan,
  engines: StackEngines,
  ofLayer: readonly string[],
): void {
  const ofWorkloads = plan.agents.joiners.flatMap((member) => volumesOf(plan, member));
  const volumes = plan.data.kept(new Set([...ofLayer, ...ofWorkloads.map(({ name }) => name)]));
  const component = declareUnlessEmpty(plan, "kept-volumes", { volumes, engines });
  if (component) identify(component, { role: "keptVolumes" });
}

/** The end of an `up`. Nothing can run in a destroy for a container that somebody has removed before. */
export async function rememberVolumes({ engines, labels, agents }: StackPlan): Promise<void> {
  if (isReadOnlyRun()) return;
  const members = agents.joiners.map(({ name }) => name);
  await Promise.all(engines.map((engine) => recordLastUse(engine, labels, members)));
}

/** An empty component would show up as a change in every existing stack. */
function declareUnlessEmpty(plan: StackPlan, id: string, args: DataVolumesArgs) {
  if (args.volumes.length === 0) return undefined;
  return new DataVolumes(plan.nameOf(id), args, optionsAfter(plan));
}
