import { hasUnknownLabel } from "../../docker/images/savedPlan.ts";
import { secretsRevisionLabel } from "../../naming/labels.ts";
import {
  containsUnknown,
  type RecordedResource,
  unknownString,
} from "../../naming/resourceTypes.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { secretFilesOf } from "../containers/userContainer.ts";
import type { MemberWorkload } from "../containers/workload.ts";
import type { PlacedMember } from "./members.ts";
import { secretsRevision } from "./secretsRevision.ts";

export interface RecordedWorkloads {
  /** Default: the state has no workloads. */
  readonly resources?: readonly RecordedResource[];
  /** The content of the saved plan that is being applied. Default: there is none. */
  readonly savedPlan?: unknown;
}

/**
 * Undefined if the member has no workload. Its revision is unknown while one of its settings is, and a saved plan then
 * replaces the member even if the setting turns out to be the same.
 */
export function planWorkload(
  { groups, secrets }: ClusterSettings,
  { name, id, group }: PlacedMember,
  { resources = [], savedPlan }: RecordedWorkloads,
): MemberWorkload | undefined {
  const workload = groups.find((candidate) => candidate.name === group)?.workload;
  if (workload === undefined) return undefined;
  const { image, build, ...rest } = workload;
  const files = secretFilesOf(workload, secrets);
  const isPlanned = hasUnknownLabel(savedPlan, id, secretsRevisionLabel);
  return {
    ...rest,
    source: image ?? build!.context,
    hostname: id,
    secretsRevision: containsUnknown([workload, ...files.values()])
      ? unknownString
      : secretsRevision(name, files, resources, isPlanned),
  };
}
