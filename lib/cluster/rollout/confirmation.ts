/** The last step of an `up`. It runs in the program, since Pulumi may see no reason to run any command. */
import { engineRetries } from "../../docker/api.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { specLabel } from "../../naming/labels.ts";
import { agentOptionsOf } from "../../settings/groups.ts";
import { poll, retry } from "../../system/poll.ts";
import { reloadAgents } from "../configuration/reload.ts";
import { agentContainersOn } from "../containers/lifecycle.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { loadedByHostAgent } from "../hostAgent/hostAgent.ts";
import {
  compareLoaded,
  findDifferences,
  isReloadable,
  type MemberDifference,
} from "../observe/differences.ts";
import { containersOf, declaredGroups, specOf } from "../plan/agents.ts";

type Stack = Pick<DesiredStack, "agents" | "engines" | "names" | "owner" | "settings">;

/** Milliseconds for which a member may still be reloading, or be too busy to answer. */
const patience = 15_000;

/** What the members lack after a partial run, once they have had a moment to reload. It changes nothing. */
export async function readDifferences(stack: Stack): Promise<MemberDifference[]> {
  const found = await poll(() => inspect(stack), { until: isAsDeclared, attempts: 3 });
  return [...containerDifferences(stack, found.containers), ...found.differences];
}

/** The members that Pulumi has left out. */
function containerDifferences(
  { agents }: Stack,
  found: readonly FoundContainer[],
): MemberDifference[] {
  return [...containersOf(agents)].flatMap(([member, declared]) => {
    const container = found.find(({ name }) => name === member);
    if (container?.labels[specLabel] === specOf(declared)) return [];
    const reason = container ? "it still has its previous container" : "it has no container";
    return { member, group: declared.group, key: undefined, reason };
  });
}

/**
 * Reloads the members that have missed a reload, as they do if an `up` is killed at that moment. Templates and events are
 * left to the rollout.
 *
 * @returns what the members still lack.
 */
export async function confirmMembers(stack: Stack): Promise<MemberDifference[]> {
  const { differences } = await poll(() => inspect(stack), {
    until: isAsDeclared,
    between: ({ containers, differences }) => {
      const behind = differences.filter(isReloadable).map(({ member }) => member);
      return reloadAgents(containers.filter(({ name }) => behind.includes(name)));
    },
    timeout: patience,
    interval: (_, attempt) => Math.min(100 * attempt, 1000),
  });
  return differences;
}

interface Inspection {
  readonly containers: readonly FoundContainer[];
  readonly differences: MemberDifference[];
}

function isAsDeclared({ differences }: Inspection): boolean {
  return differences.length === 0;
}

async function inspect(stack: Stack): Promise<Inspection> {
  const { agents, engines, owner } = stack;
  const declared = containersOf(agents);
  const found = await retry(() => agentContainersOn(engines, owner.labels), engineRetries);
  const containers = found.filter(({ name }) => declared.has(name));
  const differences = await findDifferences(containers, declaredGroups(agents));
  return { containers, differences: [...differences, ...hostProcessDifferences(stack)] };
}

function hostProcessDifferences({ agents, names, settings }: Stack): MemberDifference[] {
  const [host] = agents.hosts;
  const loaded = agents.isHostProcess ? loadedByHostAgent(names.hostAgentDir) : undefined;
  if (host === undefined || loaded === undefined) return [];
  const { name: member, group, tags } = host;
  const declared = { group, tags, agent: agentOptionsOf(settings, group) ?? {} };
  return compareLoaded(loaded, declared).map((found) => ({ member, group, ...found }));
}
