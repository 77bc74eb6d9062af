/** Swarm limits the length of names, and would refuse a longer one halfway through an `up`. */
import { byUsage } from "../../output/advice.ts";
import { automaticName, type NamingContext } from "../../naming/autonaming.ts";
import { secretType, serviceConfigType, serviceType } from "../../naming/resourceTypes.ts";
import { ownershipId } from "../../naming/names.ts";
import type { PlannedService } from "./plan.ts";

const limits = {
  [serviceType]: { kind: "service", maxLength: 63 },
  [serviceConfigType]: { kind: "config", maxLength: 64 },
  [secretType]: { kind: "secret", maxLength: 64 },
};

/** A service, config or secret that the program declares. */
export interface SwarmObject {
  readonly type: keyof typeof limits;
  /** The name of its Pulumi resource. */
  readonly resource: string;
  /** Its name in the Swarm. Default: Pulumi names it. */
  readonly name?: string;
  /** The setting whose key is a part of the name, for example `groups.web`. Default: there is none. */
  readonly setting?: string | undefined;
}

/** The objects of the cluster, except those that always have a shorter name than one of these. */
export function clusterObjects(
  services: readonly PlannedService[],
  nameOf: (resource: string) => string,
): SwarmObject[] {
  const objectsOf = ({ name, group, role, conduct, extension }: PlannedService): SwarmObject[] => {
    const resource = nameOf(group);
    // The layer's own services, such as the balancer, have names that the user cannot choose.
    const setting = role === "joiner" && !extension ? `groups.${group}` : undefined;
    const ids = [
      ...(conduct.events ? ["events"] : []),
      ...(extension?.configs ?? []).map(({ id }) => id),
    ];
    const configs = [resource, ...ids.map((id) => `${resource}-${id}`)];
    return [
      { type: serviceType, resource, name, setting },
      ...configs.map((resource): SwarmObject => ({ type: serviceConfigType, resource, setting })),
    ];
  };
  return [
    { type: secretType, resource: nameOf("swarm-secrets-rpc-config") },
    { type: serviceConfigType, resource: nameOf(ownershipId) },
    ...services.flatMap(objectsOf),
  ];
}

/** One error for each setting, about the name that exceeds its limit the most. */
export function nameLengthErrors(
  objects: readonly SwarmObject[],
  context: NamingContext,
): string[] {
  const tooLong = objects
    .map(({ type, resource, setting, name = automaticName(type, resource, context) }) => {
      const { kind, maxLength } = limits[type];
      return { kind, maxLength, name, setting, excess: name.length - maxLength };
    })
    .filter(({ excess }) => excess > 0)
    .toSorted((first, second) => second.excess - first.excess);
  const stackNames = byUsage("the stack", "the project, the stack or the cluster");
  return [...Map.groupBy(tooLong, ({ setting }) => setting).values()].map(([longest]) => {
    const { kind, maxLength, name, setting } = longest!;
    const choices = setting === undefined ? stackNames : `${setting} or for ${stackNames}`;
    return (
      `the name of the Swarm ${kind} ${name} would have ${name.length} characters, but must have at most ${maxLength}; ` +
      `choose a shorter name for ${choices}`
    );
  });
}
