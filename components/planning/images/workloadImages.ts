import { isDeepStrictEqual } from "node:util";
import { dataMountsIn } from "../../../lib/cluster/data/groupVolumes.ts";
import { lastImage } from "../../../lib/cluster/data/lastUse.ts";
import type { RecordedState } from "../../../lib/cluster/state/recorded.ts";
import { select } from "../../../lib/cluster/state/resources.ts";
import type { UsedImage } from "../../../lib/docker/images/runningImage.ts";
import {
  planWorkloadImage,
  type PulledBase,
  type WorkloadImage,
} from "../../../lib/cluster/workloads/image.ts";
import { loginFor } from "../../../lib/docker/images/logins.ts";
import { type RecordedImage, recordedImage } from "../../../lib/docker/images/tags.ts";
import { dataAmong } from "../../../lib/docker/mounts.ts";
import { parseJson } from "../../../lib/system/json.ts";
import { groupLabel, workloadLabel } from "../../../lib/naming/labels.ts";
import {
  commandType,
  containerType,
  imageType,
  labelIn,
} from "../../../lib/naming/resourceTypes.ts";
import type { Program } from "../../../lib/settings/program/program.ts";
import { readImageFolders } from "../checks/dataChecks.ts";
import type { LayerInput } from "../model/layer.ts";
import { hasAnonymousData } from "../../../lib/migrations/anonymousVolumes.ts";
import { checkPin, refreshTag } from "./refreshTag.ts";
import { isReadOnlyRun } from "../../runtime/runMode.ts";

/** The name of the resource of the user's image, without the cluster's prefix. */
export function baseImageResource(group: string): string {
  return `${group}-workload-base`;
}

/**
 * Plans the images of the groups with a workload, by group. A tag that has moved is treated as for an app. Members
 * are planned from the names of their images, so this comes before them.
 */
export async function planWorkloadImages(input: LayerInput): Promise<Map<string, WorkloadImage>> {
  const groups = input.settings.groups.filter(({ count, workload }) => count > 0 && workload);
  const entries = groups.map(async (group) => {
    const { name, workload } = group;
    const { image } = workload!;
    const pulled = image === undefined ? undefined : await planPull(input, name, image, workload!);
    return [name, planWorkloadImage(input, group, pulled)] as const;
  });
  return new Map(await Promise.all(entries));
}

async function planPull(
  input: LayerInput,
  group: string,
  image: string,
  workload: Program,
): Promise<PulledBase> {
  const { cluster, isReachable, nameOf } = input;
  const resource = baseImageResource(group);
  const pull = { image, setting: `groups.${group}.workload.image` };
  const login = loginFor(image, cluster.logins ?? []);
  const members = input.recorded.resources.filter(
    ({ type, outputs }) => type === containerType && labelIn(outputs, groupLabel) === group,
  );
  const hasWorkload = members.some(({ outputs }) => labelIn(outputs, workloadLabel));
  const last = hasWorkload ? undefined : lastImage(input.lastUses, group, image);
  const ofState = findRecordedImage(input, group);
  const recorded = last ? { ...last, triggers: ofState?.triggers ?? [] } : ofState;
  await checkPin(isReachable ? input.engines[0] : undefined, { ...pull, login }, recorded?.name);
  const isSameName = isReachable && image === recorded?.name;
  const withData =
    isSameName && (last || (await hasData(input, members, workload, recorded.id)))
      ? recorded
      : undefined;
  const lookup = { ...pull, login, followsTag: true, mayPull: !isReadOnlyRun() };
  // A new image is pulled by its resource.
  const tag =
    recorded === undefined || !isReachable
      ? { triggers: recorded?.triggers ?? [] }
      : await refreshTag(input.engines[0], nameOf(resource), { ...lookup, recorded }, withData);
  const isKept = image === recorded?.name && isDeepStrictEqual(tag.triggers, recorded.triggers);
  return { kind: "pulled", pull, login, tag, keptId: isKept ? recorded.id : undefined };
}

async function hasData(
  { engines }: LayerInput,
  members: RecordedState["resources"],
  workload: Program,
  image: string,
): Promise<boolean> {
  if (members.some(({ outputs }) => dataAmong(dataMountsIn(outputs)).length > 0)) return true;
  return hasAnonymousData(workload, await readImageFolders(engines[0], image));
}

/**
 * The image that a workload has. After a refresh or a saved plan its resource may have a later image of the same tag, so
 * the build has the last word, if it has printed the image.
 */
function findRecordedImage(
  { recorded: { resources }, nameOf }: LayerInput,
  group: string,
): RecordedImage | undefined {
  const outputsOf = (type: string, resource: string) =>
    select(resources, { type, group }).find(({ name }) => name === nameOf(resource))?.outputs;
  const pulled = outputsOf(imageType, baseImageResource(group));
  const recorded = pulled && recordedImage(pulled);
  const printed = outputsOf(commandType, `${group}-workload-build`)?.["stdout"];
  const used = (typeof printed === "string" ? parseJson(printed) : undefined) as
    UsedImage | undefined;
  // A refresh drops the resource once the engine has lost the tag.
  if (recorded === undefined)
    return used?.digest ? { ...used, digest: used.digest, triggers: [] } : undefined;
  if (used?.name !== recorded.name || used.id === recorded.id) return recorded;
  return { ...recorded, id: used.id, digest: used.digest };
}
