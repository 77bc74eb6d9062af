/** How the container of a member with a workload differs from that of a plain agent. */
import { secretPath } from "../../docker/secrets.ts";
import { type VolumeNames, workloadAgentVolume } from "../../naming/names.ts";
import {
  agentUser,
  dataFolder,
  rpcPort,
  runFolder,
  workloadAgentFolder,
} from "../../serf/config.ts";
import type { AgentStart } from "../../serf/start.ts";
import { stopGrace } from "../../serf/stop.ts";
import { handlersPath } from "../../settings/program/memberPaths.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import type { Workload } from "../../settings/program/workload.ts";
import { isAtOrBelow } from "../../settings/values/paths.ts";
import type { UploadedFile } from "../files/uploads.ts";
import { type Dependency, waitTimeout } from "./dependencies.ts";
import { describeUserContainer } from "./userContainer.ts";

/** The default in seconds for a workload with data, which may have to flush it. It is systemd's for a service. */
const stopTimeoutWithData = 90;

/** The content of a workload's `files`. */
export interface WorkloadFiles {
  readonly uploads: readonly UploadedFile[];
  /** Changes with the uploads; undefined if there are none. */
  readonly filesHash: string | undefined;
}

/** The files that take precedence over those of `handlerFolder` and of the image. */
export function handlerUploads({ uploads }: WorkloadFiles): UploadedFile[] {
  return uploads.filter(({ path }) => isAtOrBelow(path, handlersPath));
}

export interface MemberWorkload extends Omit<Workload, "image" | "build">, WorkloadFiles {
  /** The `image` or the folder of `build`, as the user wrote it. */
  readonly source: string;
  /** Default: no template has `reload: restart`. */
  readonly templatesHash?: string | undefined;
  readonly hostname: string;
  /** The name by which other containers reach the members, as they reach an app. */
  readonly group: string;
  /** The groups of `after` that the member waits for whenever it starts. */
  readonly dependencies: readonly Dependency[];
  /**
   * Counts the changes of the values of its secrets, which must replace the container. A hash of the values
   * would be in a label, where anybody could try to guess them. A saved plan may also increase it.
   */
  readonly secretsRevision: string;
}

/** The fields of a container's description that a workload overrides. */
interface Overridable {
  readonly command: readonly string[];
  readonly ports: Workload["ports"];
  readonly mounts: readonly {
    readonly volume: string;
    readonly path: string;
    readonly isReadOnly: boolean;
  }[];
}

/**
 * A workload gets neither the agents' hardening nor the volume with the other members' data.
 *
 * @param agent the description of the same member without a workload.
 */
export function workloadOverrides(
  { name, advertised, volumes }: AgentStart & { readonly volumes: VolumeNames },
  workload: MemberWorkload,
  agent: Overridable,
) {
  const { command, environment, ports, user } = workload;
  const { source, hostname, group, secretsRevision, filesHash, templatesHash } = workload;
  // The stop signal is for the workload, and not for the container's first process.
  const { tmpfs, stopSignal, ...options } = workload.containerOptions;
  const variables = {
    ...environment,
    SERF_SELF_NAME: advertised?.memberName ?? name,
    SERF_DATA: `${workloadAgentFolder}/${name}`,
    SERF_RPC_ADDR: `127.0.0.1:${rpcPort}`,
    SERF_WORKLOAD: JSON.stringify({ ...memberProgramSettings(workload), stopSignal }),
  };
  return {
    ...describeUserContainer(
      { ...workload, environment: variables },
      stopGrace + (workload.stopTimeout ?? stopTimeoutWithData),
    ),
    command: [...agent.command, ...(command.length > 0 ? ["--", ...command] : [])],
    mounts: agent.mounts.map((mount) =>
      mount.path === dataFolder
        ? { ...mount, volume: workloadAgentVolume(volumes, hostname), path: workloadAgentFolder }
        : mount,
    ),
    isRootReadOnly: false,
    // The agent's keys stay in memory, and out of `docker commit`. Their files are private, and the count is for any user.
    tmpfs: { ...tmpfs, [runFolder]: `size=1m,mode=0775,gid=${agentUser},noexec,nosuid,nodev` },
    ...(Object.keys(options).length > 0 && { options }),
    droppedCapabilities: [],
    processLimit: 0,
    // Sorted, so that their order in the settings replaces no member.
    ports: [...agent.ports, ...ports].toSorted(
      (a, b) => a.internal - b.internal || a.protocol.localeCompare(b.protocol),
    ),
    workload: { source, hostname, group, user, secretsRevision, filesHash, templatesHash },
  };
}

/** The input of docker/member/internal/workload/workload.go. */
function memberProgramSettings(workload: MemberWorkload) {
  const { port, entrypoint, joinFirst, check, checkCommand, minUptime } = workload;
  const secretFiles = Object.fromEntries(
    Object.entries(workload.secretEnvironment).map(([name, secret]) => [name, secretPath(secret)]),
  );
  const { dependencies } = workload;
  const after = dependencies.length > 0 ? { dependencies, timeout: waitTimeout } : undefined;
  const handlerFiles = handlerUploads(workload).map(({ path }) => path);
  return {
    port,
    secretFiles,
    entrypoint,
    joinFirst,
    check,
    checkCommand,
    minUptime,
    ...stopTimeoutsOf(workload),
    after,
    // For the `up` that removes the group; see lib/cluster/rollout/leaveOrder.ts.
    ...(workload.after.length > 0 && { afterGroups: workload.after.toSorted() }),
    ...(handlerFiles.length > 0 && { handlerFiles }),
  };
}

/** An image's `VOLUME` is data too, but a preview may not know the image. So that case is left to the member. */
function stopTimeoutsOf(workload: MemberWorkload) {
  const { stopTimeout, volumes } = workload;
  if (stopTimeout !== undefined) return { stopTimeout };
  if (Object.keys(volumes).length > 0) return { stopTimeout: stopTimeoutWithData };
  return { stopTimeoutWithData, scratch: scratchFolders(workload) };
}
