import type { RecordedState } from "../../lib/cluster/state/recorded.ts";
import {
  planWorkloadImage,
  type PulledBase,
  type WorkloadImage,
} from "../../lib/cluster/workloads/image.ts";
import { loginFor } from "../../lib/docker/images/logins.ts";
import { recordedImage } from "../../lib/docker/images/tags.ts";
import { imageType, nameFromUrn, workloadImageType } from "../../lib/naming/resourceTypes.ts";
import type { LayerInput } from "./layer.ts";
import { refreshTag } from "./refreshTag.ts";
import { isReadOnlyRun } from "./runMode.ts";

/** The name of the resource of the user's image, without the cluster's prefix. */
export function baseImageResource(group: string): string {
  return `${group}-workload-base`;
}

/**
 * Plans the images of the groups with a workload, by group. A tag that has moved is a new version, as for an app. Members
 * are planned from the names of their images, so this comes before them.
 */
export async function planWorkloadImages(input: LayerInput): Promise<Map<string, WorkloadImage>> {
  const groups = input.settings.groups.filter(({ count, workload }) => count > 0 && workload);
  const entries = groups.map(async (group) => {
    const { image } = group.workload!;
    const pulled = image === undefined ? undefined : await planPull(input, group.name, image);
    return [group.name, planWorkloadImage(input, group, pulled)] as const;
  });
  return new Map(await Promise.all(entries));
}

async function planPull(input: LayerInput, group: string, image: string): Promise<PulledBase> {
  const { cluster, isReachable, nameOf } = input;
  const resource = baseImageResource(group);
  const pull = { image, setting: `groups.${group}.workload.image` };
  const login = loginFor(image, cluster.logins ?? []);
  const recorded = findRecordedImage(input.recorded, resource);
  // A new image is pulled by its resource.
  const tag =
    recorded === undefined || !isReachable
      ? { triggers: recorded?.triggers ?? [] }
      : await refreshTag(input.engines[0], nameOf(resource), {
          ...pull,
          login,
          recorded,
          followsTag: true,
          mayPull: !isReadOnlyRun(),
        });
  return { kind: "pulled", pull, login, tag };
}

function findRecordedImage({ resources }: RecordedState, resource: string) {
  const found = resources.find(
    ({ type, urn }) =>
      type === imageType && urn.includes(`${workloadImageType}$`) && nameFromUrn(urn) === resource,
  );
  return found && recordedImage(found.outputs);
}
