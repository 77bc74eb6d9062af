/** Failures of running apps, balancers and certificates. Both `status` and `drift` report them. */
import { isCrashLooping } from "../../../lib/apps/health.ts";
import { instanceState } from "../../../lib/apps/instances.ts";
import {
  balancedServers,
  mergeCertificates,
  hostCertificates,
  isOverdue,
} from "../../../lib/apps/servers.ts";
import { appRole, memberLabel, roleLabel } from "../../../lib/naming/labels.ts";
import type { FoundContainer } from "../../../lib/docker/found.ts";
import { engineTime } from "../../../lib/docker/engineInfo.ts";
import { onEngine } from "../../../lib/docker/scope.ts";
import { type DriftRow, engineRow } from "./rows.ts";
import type { DriftObservation } from "./inspect.ts";

/** An instance that Docker has restarted after it exited by itself. */
export interface RestartedInstance {
  readonly member: string;
  readonly restarts: number;
  readonly isCrashLooping: boolean;
}

export async function restartedInstances(
  containers: readonly FoundContainer[],
): Promise<RestartedInstance[]> {
  const instances = containers.filter(
    ({ labels, isRunning, state }) =>
      labels[roleLabel] === appRole &&
      memberLabel in labels &&
      (isRunning || state === "restarting"),
  );
  const found = await queryContainers(instances, async ({ id, labels }) => {
    const state = await instanceState(id);
    const isLooping = state.restarts > 0 && isCrashLooping(state, await engineTime());
    return { member: labels[memberLabel]!, restarts: state.restarts, isCrashLooping: isLooping };
  });
  return found.filter(({ restarts }) => restarts > 0);
}

/**
 * Queries each container on its Docker engine. Skips containers that do not respond or that an `up` removes meanwhile.
 */
export async function queryContainers<T>(
  containers: readonly FoundContainer[],
  query: (container: FoundContainer) => Promise<T>,
): Promise<T[]> {
  const requests = containers.map((container) =>
    onEngine(container.engine, () => query(container)),
  );
  const results = await Promise.allSettled(requests);
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

export async function healthRows({ containers, balancers }: DriftObservation): Promise<DriftRow[]> {
  const [restarted, answering, certificates = []] = await Promise.all([
    restartedInstances(containers),
    queryContainers(balancers, ({ name }) => balancedServers(name).then(() => name)),
    queryContainers(balancers, ({ name }) => hostCertificates(name)).then(mergeCertificates),
  ]);
  return [
    ...restarted
      .filter(({ isCrashLooping }) => isCrashLooping)
      .map(({ member }) => engineRow(`app of ${member}`, "running", "keeps exiting")),
    ...balancers
      .filter(({ name }) => !answering.includes(name))
      .map(({ name }) => engineRow(`HAProxy in ${name}`, "answering", "not answering")),
    ...certificates
      .filter((certificate) => isOverdue(certificate))
      .map(({ host, until = "" }) =>
        engineRow(`certificate of ${host}`, "renewed in time", `valid until ${until.slice(0, 10)}`),
      ),
  ];
}
