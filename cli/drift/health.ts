/** Failures of running workloads, apps, balancers and certificates. Both `status` and `drift` report them. */
import { balancerStatus, type Traffic } from "../../lib/apps/balancer/control.ts";
import { howOften, isCrashLooping } from "../../lib/docker/restarts.ts";
import { runHealthCommand } from "../../lib/apps/healthCommand.ts";
import { instanceState } from "../../lib/apps/instances.ts";
import { latestRecord, readRecord } from "../../lib/apps/release/record.ts";
import {
  mergeConnections,
  mergeServers,
  mergeCertificates,
  isOverdue,
} from "../../lib/apps/servers.ts";
import { appRole, groupLabel, memberLabel, roleLabel } from "../../lib/naming/labels.ts";
import { missingAddressOf } from "../../lib/cluster/containers/lateAddress.ts";
import { hasWorkload } from "../../lib/cluster/containers/readiness.ts";
import { readWorkload, type WorkloadState } from "../../lib/cluster/containers/workloadStates.ts";
import { findStaleKey } from "../../lib/cluster/keys/keyChange.ts";
import {
  agentsAmong,
  type FoundContainer,
  runningAgentContainers,
} from "../../lib/docker/found.ts";
import { engineTime } from "../../lib/docker/engineInfo.ts";
import { RateMeter } from "./rates.ts";
import { type DriftRow, engineRow } from "./rows.ts";
import type { DriftObservation } from "./inspect.ts";
import { failedStart } from "../../lib/cluster/data/firstStarts.ts";

/** An instance that Docker has restarted after it exited by itself. */
export interface RestartedInstance {
  readonly member: string;
  readonly restarts: number;
  readonly isCrashLooping: boolean;
}

export async function restartedInstances(
  containers: readonly FoundContainer[],
): Promise<RestartedInstance[]> {
  return await queryContainers(runningInstances(containers), async ({ id, labels, engine }) => {
    const state = await instanceState(engine, id);
    if (state.restarts === 0) return undefined;
    const isLooping = isCrashLooping(state, await engineTime(engine));
    return { member: labels[memberLabel]!, restarts: state.restarts, isCrashLooping: isLooping };
  });
}

/** An instance that fails its health command. */
export interface UnhealthyInstance {
  readonly member: string;
  /** The rest of a sentence that begins with the instance. */
  readonly failure: string;
  /** Whether its app has a port, but the instance has no health agent. Default: no. */
  readonly getsRequests?: true;
}

/** Docker also runs the commands that do not count, and those of images without the app's secrets, so its verdict is confirmed. */
export async function unhealthyInstances(
  containers: readonly FoundContainer[],
): Promise<UnhealthyInstance[]> {
  return await queryContainers(runningInstances(containers), async ({ id, labels, engine }) => {
    const { isReportedUnhealthy, healthCommand } = await instanceState(engine, id);
    if (!isReportedUnhealthy) return undefined;
    const { checks } = await latestRecord(readRecord(undefined), containers);
    const check = checks?.[labels[groupLabel]!];
    const failure = (await runHealthCommand(engine, id, healthCommand, check?.path))?.what;
    if (failure === undefined) return undefined;
    const getsRequests = Boolean(check) && !healthCommand!.hasAgent;
    return { member: labels[memberLabel]!, failure, ...(getsRequests && { getsRequests }) };
  });
}

/** The failure of a workload that has not answered. */
export const uncheckable = "cannot be checked";

/**
 * The workloads that have exited, fail their checks, or have only just started.
 *
 * @param failedStarts as in an observation. Default: none.
 */
export async function unreadyWorkloads(
  containers: readonly FoundContainer[],
  failedStarts: readonly string[] = [],
): Promise<UnhealthyInstance[]> {
  const members = agentsAmong(containers).filter(hasWorkload);
  const restarting = members.filter(({ state }) => state === "restarting");
  const running = members.filter(({ isRunning, state }) => isRunning && state !== "restarting");
  return await queryContainers([...restarting, ...running], async (container) => {
    if (failedStarts.includes(container.name))
      return { member: container.name, failure: failedStart };
    const failure = await readWorkload(container).then(
      (state) => failureOf(state, restarting.includes(container)),
      () => uncheckable,
    );
    return failure === undefined ? undefined : { member: container.name, failure };
  });
}

/** The exits come first: in a crash loop, the reason is only the step that the latest start has reached. */
function failureOf(
  { reason, kind, restarts, isCrashLooping }: WorkloadState,
  isRestarting: boolean,
): string | undefined {
  const exited = restarts > 0 ? `has exited ${howOften(restarts)}` : "has exited";
  if (kind === "notRunning")
    return isRestarting ? `${exited}, and Docker is restarting it` : exited;
  const failure = reason?.replace(/^its workload /, "");
  if (failure === undefined)
    return isCrashLooping ? `${exited}, and has only just been restarted` : undefined;
  return restarts > 0 ? `${exited}, and now ${failure}` : failure;
}

/** A container that Docker could not start, because the host did not have the address of its published port. */
export interface UnboundContainer {
  readonly name: string;
  readonly address: string;
}

export async function unboundContainers(
  containers: readonly FoundContainer[],
): Promise<UnboundContainer[]> {
  const exited = containers.filter(({ state }) => state === "exited");
  return await queryContainers(exited, async (container) => {
    const address = await missingAddressOf(container);
    return address === undefined ? undefined : { name: container.name, address };
  });
}

function runningInstances(containers: readonly FoundContainer[]): FoundContainer[] {
  return containers.filter(
    ({ labels, isRunning, state }) =>
      labels[roleLabel] === appRole &&
      memberLabel in labels &&
      (isRunning || state === "restarting"),
  );
}

/** Queries each container. Skips those that have no result, that do not respond, or that an `up` removes meanwhile. */
export async function queryContainers<T>(
  containers: readonly FoundContainer[],
  query: (container: FoundContainer) => Promise<T | undefined>,
): Promise<T[]> {
  const results = await Promise.allSettled(containers.map(query));
  return results.flatMap((result) => (result.status === "fulfilled" ? (result.value ?? []) : []));
}

/** What the balancers report together. */
export async function readBalancers(balancers: readonly FoundContainer[], meter = new RateMeter()) {
  const found = await queryContainers(balancers, async ({ name, engine }) => {
    const { servers, backends, ...status } = await balancerStatus(engine, name);
    return {
      ...status,
      name,
      servers: servers?.map((server) =>
        meter.measure(`${name} ${server.backend} ${server.member} ${server.address}`, server),
      ),
      backends: backends?.map((traffic) => meter.measure(`${name} ${traffic.backend}`, traffic)),
    };
  });
  const answering = found.filter(
    ({ isConfigured, failure }) => isConfigured && failure === undefined,
  );
  return {
    silent: balancers
      .map(({ name }) => name)
      .filter((name) => !answering.some((other) => other.name === name)),
    unconfigured: found.filter(({ isConfigured }) => !isConfigured).map(({ name }) => name),
    servers: mergeServers(found.flatMap(({ servers }) => (servers ? [servers] : []))),
    backends: found.flatMap(
      ({ servers = [], backends }): readonly Traffic[] => backends ?? servers,
    ),
    connections: mergeConnections(found.flatMap(({ connections }) => connections ?? [])),
    certificates: mergeCertificates(
      found.flatMap(({ certificates }) => (certificates ? [certificates] : [])),
    ),
  };
}

export async function healthRows({
  containers,
  balancers,
  failedStarts,
}: DriftObservation): Promise<DriftRow[]> {
  const [unready, restarted, unhealthy, { silent, unconfigured, certificates = [] }] =
    await Promise.all([
      unreadyWorkloads(containers, failedStarts),
      restartedInstances(containers),
      unhealthyInstances(containers),
      readBalancers(balancers),
    ]);
  return [
    ...unready.map(({ member, failure }) => engineRow(`workload of ${member}`, "ready", failure)),
    ...restarted
      .filter(({ isCrashLooping }) => isCrashLooping)
      .map(({ member }) => engineRow(`app of ${member}`, "running", "keeps exiting")),
    ...unhealthy.map(({ member }) => engineRow(`app of ${member}`, "healthy", "unhealthy")),
    ...silent.map((name) => {
      const found = unconfigured.includes(name) ? "waiting for a release" : "not answering";
      return engineRow(`HAProxy in ${name}`, "answering", found);
    }),
    ...certificates
      .filter((certificate) => isOverdue(certificate))
      .map(({ host, until = "" }) =>
        engineRow(`certificate of ${host}`, "renewed in time", `valid until ${until.slice(0, 10)}`),
      ),
  ];
}

/** See {@link findStaleKey}. Agents that do not answer are reported as such. */
export async function staleKeyNote({
  containers,
  others,
}: DriftObservation): Promise<string | undefined> {
  if (others === undefined) return undefined;
  return await findStaleKey(runningAgentContainers(containers)).catch(() => undefined);
}
