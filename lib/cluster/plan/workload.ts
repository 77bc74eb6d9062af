import { hasUnknownLabel } from "../../docker/images/savedPlan.ts";
import { secretsRevisionLabel } from "../../naming/labels.ts";
import {
  containsUnknown,
  type RecordedResource,
  unknownString,
} from "../../naming/resourceTypes.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { dependenciesOf } from "../containers/dependencies.ts";
import { hashOf } from "../containers/description.ts";
import { secretFilesOf } from "../containers/userContainer.ts";
import type { MemberWorkload, WorkloadFiles } from "../containers/workload.ts";
import { readUploads, withMode } from "../files/uploads.ts";
import { restartHashOf } from "../templates/config.ts";
import type { ClusterExtension } from "./extension.ts";
import type { PlacedMember } from "./members.ts";
import { secretsRevision } from "./secretsRevision.ts";

interface WorkloadContext {
  readonly settings: ClusterSettings;
  readonly extension: ClusterExtension;
  readonly joiners: readonly PlacedMember[];
}

export interface RecordedWorkloads {
  /** Default: the state has no workloads. */
  readonly resources?: readonly RecordedResource[];
  /** The content of the saved plan that is being applied. Default: there is none. */
  readonly savedPlan?: unknown;
}

/** Read once for all members of a group, so that they get the content that their spec was computed from. */
export function readWorkloadFiles({ groups }: ClusterSettings, group: string): WorkloadFiles {
  const { files = {} } = groups.find(({ name }) => name === group)?.workload ?? {};
  const uploads = readUploads({ files })
    .map(withMode)
    .sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path));
  return { uploads, filesHash: uploads.length > 0 ? hashOf(uploads) : undefined };
}

/**
 * Undefined if the member has no workload. Its revision is unknown while one of its settings is, and a saved plan then
 * replaces the member even if the setting turns out to be the same.
 */
export function planWorkload(
  { settings: { groups, secrets }, extension, joiners }: WorkloadContext,
  member: PlacedMember,
  { resources = [], savedPlan }: RecordedWorkloads,
  workloadFiles: WorkloadFiles,
): MemberWorkload | undefined {
  const { name, id, group } = member;
  const workloadOf = (wanted: string) => groups.find(({ name }) => name === wanted)?.workload;
  const workload = workloadOf(group);
  if (workload === undefined) return undefined;
  const portOf = (other: string) => workloadOf(other)?.port ?? extension.groups.get(other)?.port;
  const { image, build, ...rest } = workload;
  const files = secretFilesOf(workload, secrets);
  const isPlanned = hasUnknownLabel(savedPlan, id, secretsRevisionLabel);
  return {
    ...rest,
    ...workloadFiles,
    source: image ?? build!.context,
    templatesHash: restartHashOf(workload.templates),
    hostname: id,
    group,
    dependencies: dependenciesOf(member, workload.after, joiners, portOf),
    secretsRevision: containsUnknown([workload, ...files.values()])
      ? unknownString
      : secretsRevision(name, workload, files, resources, isPlanned),
  };
}
