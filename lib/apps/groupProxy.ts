/** Controls the proxy that has a group's stable address. Its source is in `docker/proxy`. */
import { isDeepStrictEqual } from "node:util";
import type { Engine } from "../docker/engine.ts";
import { anyHost } from "./balancer/backends.ts";
import type { Upstreams } from "./balancer/control.ts";
import { logsOfExited } from "../cluster/containers/lifecycle.ts";
import { execute } from "../docker/exec.ts";
import type { FoundContainer } from "../docker/found.ts";
import { runContainer } from "../docker/temporary.ts";
import { onOneLine } from "../output/printable.ts";
import { groupLabel, type Labels, proxyRole, roleLabel } from "../naming/labels.ts";
import { healthAgentPort } from "../settings/apps/app.ts";
import type { CheckedInstance } from "./health.ts";
import { dnsName } from "./instances.ts";
import type { ProxyContainer } from "./release/input.ts";

export interface RoutedInstance extends Pick<CheckedInstance, "container" | "check"> {
  /** Whether it gets connections only while none of the others is healthy. */
  readonly isStandby: boolean;
  /** Whether its health agent counts. Default: no. */
  readonly hasAgent?: boolean;
}

/** Milliseconds. The proxy checks the instances before it replies. */
const routeTimeout = 30_000;

/** For the NAT rules of the proxy's own network namespace. */
export const proxyCapability = "CAP_NET_ADMIN";

/** Returns when new connections to the group's name go to these instances. */
export async function routeTo(
  engine: Engine,
  proxy: string,
  group: string,
  instances: readonly RoutedInstance[],
): Promise<void> {
  const route = JSON.stringify(
    instances.map(({ container, check, isStandby, hasAgent }) => ({
      container: dnsName(container),
      isStandby,
      ...(hasAgent && { agentPort: healthAgentPort }),
      ...(check && { port: check.port, path: check.path, host: check.host ?? anyHost }),
    })),
  );
  try {
    await execute(engine, proxy, ["proxy", "route", route], routeTimeout);
  } catch (error) {
    const reason = (await logsOfExited(engine, [proxy])) || ` ${(error as Error).message}`;
    throw new Error(`groups.${group}.app: the group's proxy does not work.${reason}`, {
      cause: error,
    });
  }
}

/** The proxies of a group's removed aliases. The previous version of another app may still use them, also after a rollback. */
export function retiredProxies(
  declared: readonly ProxyContainer[],
  containers: readonly FoundContainer[],
): ProxyContainer[] {
  const current = containers.filter(({ id }) => declared.some(({ container }) => container === id));
  const isBeside = (found: FoundContainer, proxy: FoundContainer) =>
    found.labels[groupLabel] === proxy.labels[groupLabel] &&
    found.engine.name === proxy.engine.name &&
    isDeepStrictEqual(found.networks?.toSorted(), proxy.networks?.toSorted());
  return containers
    .filter((found) => found.isRunning && found.labels[roleLabel] === proxyRole)
    .filter((found) => !current.includes(found) && current.some((proxy) => isBeside(found, proxy)))
    .map(({ id, engine }) => ({ container: id, engine }));
}

export async function proxiedConnections(engine: Engine, proxy: string): Promise<Upstreams> {
  const printed = await execute(engine, proxy, ["proxy", "connections"]);
  return { peers: JSON.parse(printed) as Upstreams["peers"], hasOldWorker: false };
}

export interface ProxyCheckInput {
  /** The ID of the proxy's image. */
  readonly image: string;
  readonly labels: Labels;
}

/** @throws Error if the proxy cannot work on the engine's host. */
export async function checkProxyImage(
  engine: Engine,
  { image, labels }: ProxyCheckInput,
): Promise<void> {
  const HostConfig = { CapDrop: ["ALL"], CapAdd: [proxyCapability] };
  const spec = { Image: image, Cmd: ["check"], Labels: labels, HostConfig };
  const { code, log } = await runContainer(engine, spec, { lines: 5 });
  if (code === 0) return;
  throw new Error(
    `Apps need nftables on the Docker host, but ${onOneLine(log.trim())}. No app or proxy was changed. Use a kernel that has ` +
      "nftables, or load its modules: modprobe -a nf_tables nft_chain_nat nft_nat nft_masq nft_ct nft_numgen nf_conntrack_netlink",
  );
}
