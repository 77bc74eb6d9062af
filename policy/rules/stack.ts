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
import { isAgent, declaredLabels, mapIn, type StackResource, type StackRule } from "./rule.ts";

/** The settings allow 1000 joiners, a seed and the host's agent, or one on each node of a Swarm. */
const mostMembers = 1002;

export const memberLimit: StackRule = {
  name: "member-limit",
  description: "A cluster has at most maxMembers members. A service on all nodes counts as one.",
  settings: { maxMembers: mostMembers },
  check: (resources, { maxMembers = mostMembers }) => {
    const counts = resources.map((resource) => (isMember(resource) ? 1 : countTasks(resource)));
    const members = counts.reduce((sum, count) => sum + count, 0);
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
    const engines = Map.groupBy(members, engineOf);
    const [fullest] = [...engines].toSorted(([, a], [, b]) => b.length - a.length);
    if (fullest === undefined) return [];
    const [engine, { length: count }] = fullest;
    // Each agent on a host needs an entry for every other member, on any host.
    const neededEntries = count * (members.length - 1);
    const requestedSizes = resources
      .filter(({ type }) => type === neighbourTableType)
      .map(({ inputs }) => Number(inputs["entries"]));
    if (neededEntries <= Math.max(entries, ...requestedSizes)) return [];
    const [subject, advice] =
      engine === undefined
        ? [`The stack has ${count}`, "Set tuneKernel to true, which enlarges it; if it is larger,"]
        : [`The engine ${engine} has ${count} of ${members.length}`, "Enlarge it there, and"];
    return [
      {
        message:
          `${subject} members, which need ${neededEntries} entries, but the table has ${entries}. ${advice} set \`entries\` of this ` +
          "policy to its size.",
      },
    ];
  },
};

function isMember({ type, inputs }: StackResource): boolean {
  return type === hostAgentType || (type === containerType && isAgent(inputs));
}

/** The name of a member's engine; undefined if the stack has only one. */
function engineOf({ inputs }: StackResource): string | undefined {
  const name = declaredLabels(inputs).get(engineLabel);
  return typeof name === "string" ? name : undefined;
}

/** The number of members in a service. Counts as one if only the Swarm knows the number. */
function countTasks({ type, inputs }: StackResource): number {
  if (type !== serviceType) return 0;
  const { replicas } = mapIn(mapIn(inputs["mode"])["replicated"]);
  return typeof replicas === "number" ? replicas : 1;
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
