/** Limits the cluster's size and protects it from accidental destruction. */
import {
  containerType,
  hostAgentType,
  neighbourTableType,
  serviceType,
  protectionType,
} from "../../lib/naming/resourceTypes.ts";
import { engineLabel } from "../../lib/naming/labels.ts";
import { defaultLimits } from "../../lib/cluster/neighbourTable/demand.ts";
import {
  belongsToApp,
  isAgent,
  found,
  labelOf,
  mapIn,
  type StackResource,
  type StackRule,
  unknownValue,
} from "./rule.ts";

/** The settings allow 1000 joiners, a seed and the host agent, or one on each node of a Swarm. */
const mostMembers = 1002;

export const memberLimit: StackRule = {
  name: "member-limit",
  description: "A cluster has at most maxMembers members. A service on all nodes counts as one.",
  settings: { maxMembers: mostMembers },
  check: (all, { maxMembers = mostMembers }) => {
    const resources = all.filter(
      (resource) => resource.type !== serviceType || !belongsToApp(resource),
    );
    const uncounted = resources.filter((resource) => membersIn(resource) === unknownValue);
    const message = found("mode.replicated.replicas", unknownValue, "a number");
    if (uncounted.length > 0) return uncounted.map(({ urn }) => ({ urn, message }));
    const members = resources.reduce((sum, resource) => sum + Number(membersIn(resource)), 0);
    if (members <= maxMembers) return [];
    return [{ message: `The stack must have at most ${maxMembers} members, but has ${members}.` }];
  },
};

export const neighbourTable: StackRule = {
  name: "neighbour-table",
  // How many tasks of a service a node gets is not known in advance.
  description:
    "The neighbour table of the host's kernel has room for all members, except for services.",
  settings: { entries: defaultLimits.gc_thresh3 },
  check: (resources, { entries = defaultLimits.gc_thresh3 }) => {
    const members = resources.filter(isMember);
    // Members whose engine is not known may all be on the same one.
    const isPlaced = members.every((member) => engineOf(member) !== unknownValue);
    const engines = Map.groupBy(members, (member) => (isPlaced ? engineOf(member) : undefined));
    const [fullest] = [...engines].toSorted(([, a], [, b]) => b.length - a.length);
    if (fullest === undefined) return [];
    const [engine, { length: count }] = fullest;
    // Each agent on a host needs an entry for every other member, on any host.
    const neededEntries = count * (members.length - 1);
    const requestedSizes = resources
      .filter(({ type }) => type === neighbourTableType)
      .map(({ inputs }) => inputs["entries"])
      .filter((size) => typeof size === "number");
    if (neededEntries <= Math.max(entries, ...requestedSizes)) return [];
    const [subject, advice] =
      typeof engine !== "string"
        ? [`The stack has ${count}`, "Set tuneKernel to true, which enlarges it; if it is larger,"]
        : [`The engine ${engine} has ${count} of ${members.length}`, "Enlarge it there, and"];
    const need = `${subject} members, which need ${neededEntries} entries, but the table has ${entries}.`;
    return [{ message: `${need} ${advice} set \`entries\` of this policy to its size.` }];
  },
};

function isMember({ type, inputs }: StackResource): boolean {
  return type === hostAgentType || (type === containerType && isAgent(inputs));
}

/** The name of a member's engine; undefined if the stack has only one. */
function engineOf({ inputs }: StackResource): unknown {
  return labelOf(inputs, engineLabel);
}

/** A service counts as one member if only the Swarm knows the number of its tasks. */
function membersIn(resource: StackResource): number | typeof unknownValue {
  if (resource.type !== serviceType) return isMember(resource) ? 1 : 0;
  const { replicas } = mapIn(mapIn(resource.inputs["mode"])["replicated"]);
  return typeof replicas === "number" || replicas === unknownValue ? replicas : 1;
}

export const protection: StackRule = {
  name: "protected",
  description: "The stack is protected from being destroyed.",
  check: (resources) => {
    const isProtected = resources.some(
      ({ type, isProtected }) => type === protectionType && isProtected,
    );
    return isProtected ? [] : [{ message: "protect must be true, but is false." }];
  },
};
