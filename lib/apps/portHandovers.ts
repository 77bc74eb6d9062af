/**
 * Finds host ports that one `up` would move to or from a group's proxy. The port would still be taken when its new owner
 * starts, and the previous container of that owner would be gone by then.
 */
import type { FoundContainer } from "../docker/found.ts";
import { groupLabel, proxyRole, roleLabel } from "../naming/labels.ts";
import { type Names, proxyId } from "../naming/names.ts";
import { balancedApps } from "../settings/apps/groups.ts";
import { wantedPorts } from "../settings/apps/ports.ts";
import { type PublishedPort, publishedPorts } from "../settings/program/publishedPorts.ts";
import type { Settings } from "../settings/types.ts";
import { addressesOf } from "./balancer/ports.ts";

type Holder = Pick<FoundContainer, "name" | "labels" | "published">;
type WantedPort = Pick<PublishedPort, "address" | "port" | "protocol"> & {
  readonly setting: string;
};

/** @param members the names of the declared members without a workload, which are replaced before any proxy is. */
export function portHandoverErrors(
  { groups, balancer }: Pick<Settings, "groups" | "balancer">,
  { prefix }: Pick<Names, "prefix">,
  members: readonly string[],
  containers: readonly Holder[],
): string[] {
  const ofApps = groups.flatMap((group) => {
    const proxy = `${prefix}-${proxyId(group.name, group.app?.network)}`;
    const others = containers.filter(({ name }) => name !== proxy && !members.includes(name));
    return publishedPorts([group], ["app"]).flatMap((port) => errorsFor(port, others));
  });
  const proxies = containers.filter(({ labels }) => labels[roleLabel] === proxyRole);
  const ofBalancer = (balancer ? wantedPorts(balancer, balancedApps(groups)) : []).flatMap((port) =>
    errorsFor({ ...port, protocol: "tcp" }, proxies),
  );
  return [...ofApps, ...ofBalancer];
}

function errorsFor(wanted: WantedPort, containers: readonly Holder[]): string[] {
  const { setting, address, port, protocol } = wanted;
  const suffix = `:${port}/${protocol}`;
  const overlaps = (binding: string) =>
    addressesOf(address).includes("0.0.0.0")
      ? binding.endsWith(suffix)
      : [address + suffix, `0.0.0.0${suffix}`].includes(binding);
  const holder = containers.find(({ published }) => published.some(overlaps));
  if (holder === undefined) return [];
  return [
    `${setting} wants ${protocol.toUpperCase()} port ${port} on ${address}, which ${holder.name} still publishes for ` +
      `${holder.labels[groupLabel]!}; move the port in two steps: remove it and run \`up\`, then add it here`,
  ];
}
