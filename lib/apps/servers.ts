/** What several balancers report together. */
import type { BalancedServer, HostCertificate, OpenConnections } from "./balancer/control.ts";

/** In milliseconds. */
const twoWeeks = 14 * 86_400_000;

/**
 * Whether a certificate has less than two weeks left, or a sixth of a short life. It is renewed when a third is left.
 */
export function isOverdue({ from, until }: HostCertificate, now = Date.now()): boolean {
  if (until === undefined) return false;
  const life = from === undefined ? Infinity : Date.parse(until) - Date.parse(from);
  return Date.parse(until) - now < Math.min(life / 6, twoWeeks);
}

/** Merges the statistics of several balancers by instance; undefined if none responded. */
export function mergeServers(
  responses: readonly (readonly BalancedServer[])[],
): BalancedServer[] | undefined {
  if (responses.length === 0) return undefined;
  const byInstance = Map.groupBy(responses.flat(), ({ backend, member, address, port }) =>
    [backend, member, address, port].join(" "),
  );
  return [...byInstance.values()].map((servers) => ({
    // An instance counts as up only if it is up on every balancer.
    ...(servers.find(({ status }) => status !== "up") ?? servers[0]!),
    sessions: sum(servers, "sessions"),
    rate: sum(servers, "rate"),
    requests: servers.reduce((total, { requests = 0 }) => total + requests, 0),
    failed: sum(servers, "failed"),
  }));
}

/** The connections of several balancers together; undefined if none answers. */
export function mergeConnections(
  responses: readonly OpenConnections[],
): OpenConnections | undefined {
  if (responses.length === 0) return undefined;
  return { open: sum(responses, "open"), most: sum(responses, "most") };
}

function sum<Key extends string>(
  items: readonly Readonly<Record<Key, number>>[],
  key: Key,
): number {
  return items.reduce((total, item) => total + item[key], 0);
}

/** All balancers have the same certificates, but only the one that has tried to order one knows why it is missing. */
export function mergeCertificates(
  responses: readonly (readonly HostCertificate[])[],
): HostCertificate[] | undefined {
  return responses[0]?.map((first) => {
    const same = responses.flat().filter(({ host }) => host === first.host);
    return same.find(({ fault }) => fault !== "") ?? first;
  });
}
