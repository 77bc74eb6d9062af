/** Applies `lib/cluster/data/dataGuard.ts` to a run. A refresh and a destroy start nothing, and so are not checked. */
import * as pulumi from "@pulumi/pulumi";
import { unknownString } from "../../../lib/naming/resourceTypes.ts";
import {
  dataLosses,
  deletedMounts,
  type InstanceData,
} from "../../../lib/cluster/data/dataGuard.ts";
import {
  dataFolders,
  imageVolumePaths,
  type InstanceFolders,
  previewedLosses,
} from "../../../lib/cluster/data/imageFolders.ts";
import { workloadData } from "../../../lib/cluster/data/instanceData.ts";
import { anonymousDataLosses } from "../../../lib/migrations/anonymousData.ts";
import { ignoreEngineError } from "../../../lib/docker/api.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
import type { FoundContainer } from "../../../lib/docker/found.ts";
import type { Mount } from "../../../lib/docker/mounts.ts";
import { recordFact } from "../../../lib/review/facts.ts";
import { runError } from "../../runtime/inputError.ts";
import { warn } from "./preflight.ts";
import { isRefreshOrDestroy, isUnitTest } from "../../runtime/runMode.ts";
import type { StackPlan } from "../model/stackPlan.ts";
import {
  adviceOnFailedStarts,
  failedStart,
  findFailedStarts,
  unconfirmedStarts,
} from "../../../lib/cluster/data/firstStarts.ts";
import { type VolumeRecord } from "../../../lib/cluster/data/usedVolumes.ts";
import { lastingVolumesOf } from "../../../lib/cluster/containers/workloadStates.ts";
import { summarizeNames } from "../../../lib/output/names.ts";

/**
 * Refuses what follows from the settings alone, before any resource is declared. One error names the losses of workloads
 * and apps alike, so that an incident takes one round.
 *
 * @param containers default: the engines were not inspected.
 */
export async function checkData(
  plan: StackPlan,
  ofLayer: readonly InstanceData[],
  containers: readonly FoundContainer[] = [],
): Promise<void> {
  if (isRefreshOrDestroy()) return;
  refuseLosses(anonymousDataLosses(plan, containers));
  const members = [...workloadData(plan, plan.agents.joiners).values()];
  const instances = [...members, ...ofLayer];
  refuseLosses(instances.flatMap((instance) => dataLosses(instance)));
  for (const member of pulumi.runtime.isDryRun() ? members : []) {
    const image = plan.workloadImages.get(member.group)!.source.workloadImage!;
    refuseLosses(await previewedLosses(plan.engines[0], image, member));
  }
  const emptied = instances.filter((instance) => deletedMounts(instance).length > 0);
  for (const { group } of emptied) recordFact(plan.recorded, { kind: "emptied", group });
  const notices = emptied
    .flatMap(deletedMounts)
    .map(({ name, path }) => `The volume ${name} has been deleted, so ${path} starts empty.`);
  warn([...new Set(notices)]);
}

/** Undefined if the engine does not have the image. Only a preview may go on without an answer. */
export async function readImageFolders(
  engine: Engine,
  image: string,
): Promise<string[] | undefined> {
  if (isUnitTest()) return [];
  const folders = imageVolumePaths(engine, image);
  return await (pulumi.runtime.isDryRun() ? folders.catch(ignoreEngineError) : folders);
}

/**
 * An instance's volumes for the folders of its image. Whatever replaces its container must wait for this.
 *
 * @param folders as {@link readImageFolders} returns them.
 */
export function checkedMounts(
  instance: InstanceFolders,
  folders: readonly string[] | undefined,
): readonly Mount[] {
  const { mounts, losses } = dataFolders(instance, folders);
  refuseLosses(losses);
  return mounts;
}

export function refuseLosses(losses: readonly string[]): void {
  if (losses.length > 0 && !isRefreshOrDestroy()) throw runError([...new Set(losses)].join("\n"));
}

/** What this `up` records about volumes for the next one. */
function volumeRecordOf({ agents, data, recorded, settings }: StackPlan): VolumeRecord | undefined {
  const record = data.nextRecord(settings.groups);
  const unconfirmed = unconfirmedStarts(recorded.resources, recorded.declared.expected);
  const firstStarts = agents.joiners
    .filter(({ container }) => container.workload?.joinFirst === false)
    .map(({ name }) => name)
    .filter((name) => unconfirmed.includes(name) || data.startsEmpty(name));
  return record && { ...record, firstStarts };
}

/** The record depends on the engine's volumes, and Pulumi compares it with a saved plan. So an offline plan leaves it open. */
export function volumesToRecord(plan: StackPlan): VolumeRecord | typeof unknownString | undefined {
  const isUnknown = pulumi.runtime.isDryRun() && plan.generations.isOffline;
  return isUnknown ? unknownString : volumeRecordOf(plan);
}

/** Refuses to go on with a workload whose first start has failed, unless it is removed or gets `joinFirst`. */
export async function checkFirstStarts(
  plan: StackPlan,
  containers: readonly FoundContainer[] = [],
): Promise<void> {
  if (isRefreshOrDestroy()) return;
  const { recorded } = plan;
  const unconfirmed = unconfirmedStarts(recorded.resources, recorded.declared.expected).filter(
    (name) => volumeRecordOf(plan)?.firstStarts?.includes(name),
  );
  const failed = await findFailedStarts(containers, unconfirmed);
  if (failed.length === 0) return;
  const members = failed.map((found) => ({ name: found.name, volumes: lastingVolumesOf(found) }));
  throw new pulumi.RunError(
    `The workload of ${summarizeNames(failed.map(({ name }) => name))} ${failedStart}. ${adviceOnFailedStarts(members)}`,
  );
}
