/** Names the groups, and keeps the other names by which containers reach a service. */
import { balancerGroup } from "../../settings/apps/groups.ts";
import { defaultGroup } from "../../settings/groups.ts";
import { type Conversion, type Service, uniqueName } from "./conversion.ts";

/** The stack's own groups, whose names are not allowed as aliases either. */
const ownGroups = [defaultGroup, balancerGroup];

const reservedGroups = ["seed", "host", ...ownGroups];

/** Valid names stay as they are, since other services use them as host names. */
export function groupNames(services: readonly string[]): ReadonlyMap<string, string> {
  const isValid = (name: string) => uniqueName(name, 16, new Set(reservedGroups)) === name;
  const groups = new Map(services.filter(isValid).map((name) => [name, name]));
  for (const name of services.filter((name) => !isValid(name))) {
    groups.set(name, uniqueName(name, 16, new Set([...reservedGroups, ...groups.values()])));
  }
  return groups;
}

export function convertNames(conversion: Conversion, service: Service): string[] {
  const { name, group, note, requireDecision } = service;
  if (group !== name) note(`name: is not valid for a group, so the group is ${group}.`);
  const has = (other: Service, alias: string) =>
    namesOf(conversion, other).some((name) => name.toLowerCase() === alias.toLowerCase());
  return namesOf(conversion, service).filter((alias) => {
    const owner =
      conversion.services.find((other) => other.group === alias.toLowerCase()) ??
      conversion.services.find((other) => has(other, alias));
    const isReserved = ownGroups.includes(alias.toLowerCase());
    if (owner === service && !isReserved) return alias.toLowerCase() !== group;
    const user = isReserved ? "the stack itself" : owner!.group;
    requireDecision(
      `name: ${alias} no longer leads to this service, since ${user} has that name. Use ${group} instead.`,
    );
    return false;
  });
}

function namesOf(
  { project, services, oneShots }: Conversion,
  { name, compose }: Service,
): string[] {
  const all = [...services, ...oneShots].map((service) => service.compose);
  const ofNetworks = Object.values(compose.networks ?? {}).flatMap(
    (network) => network?.aliases ?? [],
  );
  const ofLinks = all
    .flatMap(({ links = [] }) => links.map((link) => link.split(":")))
    .flatMap(([target, alias]) => (target === name ? (alias ?? []) : []));
  const generated = `${project.name}-${name}-1`;
  const isUsed = all.some(({ environment, command }) =>
    JSON.stringify([environment, command]).includes(generated),
  );
  const container = compose.container_name ?? (isUsed ? generated : name);
  const names = [name, container, compose.hostname ?? name, ...ofNetworks, ...ofLinks];
  return [...new Map(names.map((name) => [name.toLowerCase(), name])).values()];
}
