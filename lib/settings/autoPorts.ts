/** Fills in the published ports that are `auto`. */
import { type AutoPorts, chooseFree, portPools, unchosenPort } from "./allocate.ts";
import type { PublishedPort } from "./program/publishedPorts.ts";
import type { Configured } from "./types.ts";

type Publishers = Pick<Configured, "balancer" | "groups">;

export function withAutoPorts(
  { balancer, groups }: Publishers,
  stack: string,
  recorded: AutoPorts = {},
  taken: Iterable<number> = [],
): Publishers & { readonly autoPorts: AutoPorts } {
  const autoPorts: Record<string, number> = {};
  const used = new Set([...taken, ...Object.values(recorded)]);
  const choose = (key: string, port: number) => {
    if (port !== unchosenPort) return port;
    autoPorts[key] ??=
      recorded[key] ?? chooseFree(stack, portPools.published, (candidate) => used.has(candidate));
    used.add(autoPorts[key]);
    return autoPorts[key];
  };
  // The key has no index, so that an entry keeps its port when the list is edited.
  const chooseEach = (group: string, ports: readonly PublishedPort[]) =>
    ports.map((entry) => ({
      ...entry,
      port: choose(`groups.${group} ${entry.internal}/${entry.protocol}`, entry.port),
    }));
  return {
    autoPorts,
    balancer: balancer && {
      ...balancer,
      port: choose("balancer.port", balancer.port),
      tls: balancer.tls && {
        ...balancer.tls,
        port: choose("balancer.tls.port", balancer.tls.port),
      },
    },
    groups: groups.map((group) => {
      const { name, app, workload } = group;
      const tcp = app?.tcp === undefined ? undefined : choose(`groups.${name}.app.tcp`, app.tcp);
      return {
        ...group,
        ...(app && { app: { ...app, tcp, ports: chooseEach(name, app.ports) } }),
        ...(workload && { workload: { ...workload, ports: chooseEach(name, workload.ports) } }),
      };
    }),
  };
}
