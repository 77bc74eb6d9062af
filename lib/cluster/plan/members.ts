import type { NamedEngine } from "../../docker/host.ts";
import { addressOfIndex, indexOfAddress, prefixFor, type SubnetPlan } from "../../docker/subnet.ts";
import { engineHostName, joinerId, type Names } from "../../naming/names.ts";
import { type EngineSetting, enginesFor } from "../../settings/engines.ts";
import { type JoinerGroup, joinerNames } from "../../settings/groups.ts";
import type { ClusterSettings } from "../../settings/types.ts";

export interface PlacedMember {
  /** The name of both the container and the member. */
  readonly name: string;
  /** The name of its container's resource in the Pulumi stack, for example `web-2`. */
  readonly id: string;
  readonly address: string;
  readonly group: string;
  /** The name of its engine; undefined if the stack has only one. */
  readonly engine?: string | undefined;
}

/** The placement of the member containers as recorded in the state, by container name. */
export interface RecordedPlacement {
  readonly addresses: ReadonlyMap<string, string>;
  readonly engines: ReadonlyMap<string, Partial<NamedEngine>>;
}

/** @param nameOf names a resource in the Pulumi stack. */
export function placeMembers(
  {
    groups,
    subnet,
    engines,
    hostAgent,
  }: Pick<ClusterSettings, "groups" | "subnet" | "engines" | "hostAgent">,
  { prefix, seed, host }: Pick<Names, "prefix" | "seed" | "host">,
  recorded: RecordedPlacement,
  nameOf: (resource: string) => string,
) {
  const grouped = groups.map((group) => ({ ...group, joiners: joinerNames([group], prefix) }));
  const placed = spread(grouped, engines, recorded.engines);
  const joiners = grouped.flatMap(({ name: group, joiners }) =>
    joiners.map((name, position) => {
      const id = nameOf(joinerId(group, position + 1));
      return { name, id, group, engine: placed.get(name) };
    }),
  );
  const hosts = (hostAgent ? engines : []).map(({ name: engine }) => {
    const id = nameOf(`host-${engine}`);
    return { name: engineHostName(prefix, engine), id, group: "host", engine };
  });
  const names = [...hosts, ...joiners].map(({ name }) => name);
  const addresses = assignAddresses(names, subnet, recorded.addresses);
  const withAddress = <T extends { readonly name: string }>(member: T) => ({
    ...member,
    address: addresses.get(member.name)!,
  });
  const onlyHost: PlacedMember = {
    name: host,
    id: nameOf("host"),
    group: "host",
    address: subnet.gateway,
  };
  const engine = engines[0]?.name;
  return {
    seed: { name: seed, id: nameOf("seed"), group: "seed", address: subnet.seed, engine },
    /** Group by group, each group in index order. */
    joiners: joiners.map(withAddress),
    /** In the order of the engines. */
    hosts: hostAgent && engines.length === 0 ? [onlyHost] : hosts.map(withAddress),
  };
}

/**
 * Members that stay keep their addresses; new ones get the lowest free addresses, in order. Members leave only after
 * the new ones have joined, so until then their addresses are taken.
 *
 * @param found the addresses of the existing members by name, also of those that leave. An address that several have
 *   belongs to the first of them.
 */
export function assignAddresses(
  names: readonly string[],
  subnet: SubnetPlan,
  found: ReadonlyMap<string, string>,
): Map<string, string> {
  const owners = addressOwnersIn(subnet, found);
  const kept = new Map([...owners].map(([index, name]) => [name, index]));
  let last = 0;
  const nextFree = () => {
    do last++;
    while (owners.has(last));
    return last;
  };
  return new Map(names.map((name) => [name, addressOfIndex(subnet, kept.get(name) ?? nextFree())]));
}

/**
 * Assigns fixed addresses to containers that are not members, from the end of the members' range. If no address is
 * free, the container is left out and Docker assigns its address.
 *
 * @param found the addresses in use, by container name.
 */
export function assignAddressesFromEnd(
  names: readonly string[],
  subnet: SubnetPlan,
  found: ReadonlyMap<string, string>,
): Map<string, string> {
  const owners = addressOwnersIn(subnet, found);
  let free = subnet.capacity;
  for (const name of names.filter((name) => ![...owners.values()].includes(name))) {
    while (owners.has(free)) free--;
    if (free > 0) owners.set(free, name);
  }
  const assigned = [...owners].filter(([, name]) => names.includes(name));
  return new Map(assigned.map(([index, name]) => [name, addressOfIndex(subnet, index)]));
}

/** Returns an error if the subnet cannot hold the new members, apart from the seed, in addition to the leaving ones. */
export function subnetFullError(
  members: readonly { readonly name: string }[],
  subnet: SubnetPlan,
  found: ReadonlyMap<string, string>,
): string | undefined {
  const existing = new Set(addressOwnersIn(subnet, found).values());
  const joining = members.filter(({ name }) => !existing.has(name)).length;
  const leaving = existing.size + joining - members.length;
  const free = subnet.capacity - existing.size;
  if (joining <= free) return undefined;
  return (
    `The configuration adds ${joining} members and takes out ${leaving}, which leave only after the new ones have ` +
    `joined, but subnet ${subnet.cidr} has ${free} free addresses. Add no more than ${free} in this \`up\` and the ` +
    `others in the next one, or choose a subnet of /${prefixFor(existing.size + joining)} or larger.`
  );
}

/** Container names by address index. */
function addressOwnersIn(
  subnet: SubnetPlan,
  found: ReadonlyMap<string, string>,
): Map<number, string> {
  const owners = new Map<number, string>();
  for (const [name, address] of found) {
    const index = indexOfAddress(subnet, address);
    if (index !== undefined && !owners.has(index)) owners.set(index, name);
  }
  return owners;
}

/**
 * Spreads each group over the engines that it may use. A joiner stays where it is as long as that engine may run it:
 * moving it would replace it.
 *
 * @returns the engines' names by joiner. A group that no engine may run is left out.
 */
export function spread(
  groups: readonly (Pick<JoinerGroup, "on"> & { readonly joiners: readonly string[] })[],
  engines: readonly EngineSetting[],
  recorded: ReadonlyMap<string, Partial<NamedEngine>>,
): Map<string, string> {
  const placed = new Map<string, string>();
  const load = (engine: EngineSetting, names: Iterable<string>) =>
    [...names].filter((name) => placed.get(name) === engine.name).length;
  for (const group of groups) {
    const allowed = enginesFor(group, engines);
    for (const name of group.joiners) {
      const previous = recorded.get(name);
      const configured = previous && findConfiguredEngine(previous, engines);
      if (configured && allowed.includes(configured)) placed.set(name, configured.name);
    }
  }
  for (const group of groups) {
    for (const name of group.joiners.filter((joiner) => !placed.has(joiner))) {
      const [emptiest] = enginesFor(group, engines).toSorted(
        (a, b) =>
          load(a, group.joiners) - load(b, group.joiners) ||
          load(a, placed.keys()) - load(b, placed.keys()),
      );
      if (emptiest) placed.set(name, emptiest.name);
    }
  }
  return placed;
}

/**
 * Finds a recorded engine among the configured ones. The engine of a single-engine stack becomes the first of several.
 */
function findConfiguredEngine(
  { name, host }: Partial<NamedEngine>,
  engines: readonly EngineSetting[],
): EngineSetting | undefined {
  if (name !== undefined) return engines.find((engine) => engine.name === name);
  return engines.find((engine) => engine.host === host) ?? engines[0];
}

/**
 * Returns an error if a Docker engine was renamed. Pulumi would treat it as a new engine, and fail to remove the
 * previous engine's image, which the members there still use.
 */
export function renamedEngineError(
  engines: readonly NamedEngine[],
  previous: readonly NamedEngine[],
): string | undefined {
  for (const { name, host } of engines) {
    const known = previous.find((engine) => engine.host === host);
    if (known === undefined || known.name === name) continue;
    return (
      `engines has the name ${name} for ${host}, but what the stack has there is named after ${known.name}; give that ` +
      "engine its name back."
    );
  }
  return undefined;
}
