/** Finds an agent of a stack that answers the commands. */
import { type NamedAgent, namedAgent } from "../../lib/cluster/membership/own.ts";
import { type Engine, noAnswerMessage } from "../../lib/docker/engine.ts";
import { type FoundContainer, runningAgentContainers } from "../../lib/docker/found.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { parseJson } from "../../lib/system/json.ts";
import { groupLabel, labelsOf } from "../../lib/naming/labels.ts";
import { type AgentOptions, configFile, configFolder } from "../../lib/serf/config.ts";
import { RpcError } from "../../lib/serf/connection.ts";
import { compareNames } from "../../lib/output/names.ts";
import { openWithFiles } from "../../lib/serf/open.ts";
import type { SerfRpc } from "../../lib/serf/rpc.ts";
import { currentProject } from "./owner.ts";

/** How many agents are tried before a command gives up. */
const maxAttempts = 5;

/** An agent in a container, and the connection to it. */
export interface Agent extends NamedAgent {
  readonly rpc: SerfRpc;
  /** All running agents of the stack in containers. */
  readonly all: readonly NamedAgent[];
  /** The configuration of the agent's group, which has its size limits. */
  readonly options: AgentOptions;
}

/** Connects to the first agent that answers RPC within 5 s. The seed's is tried first, and the one to avoid last. */
export async function openAgent(
  engine: Engine,
  stack: string,
  signal?: AbortSignal,
  avoid?: string,
): Promise<Agent> {
  const running = await runningAgents(engine, stack);
  const containers = agentOrder([...running.keys()], avoid);
  if (containers.length === 0) {
    throw new UserError(
      `No container of stack ${stack} is running here. Start the cluster with ${upCommand(stack)}.`,
    );
  }
  const failures: string[] = [];
  for (const name of containers.slice(0, maxAttempts)) {
    if (signal?.aborted) break;
    try {
      const container = running.get(name)!;
      const path = `${configFolder}/${configFile(container.labels[groupLabel] ?? "")}`;
      const { rpc, files } = await openWithFiles(engine, name, [path], { timeout: 5000, signal });
      const options = (parseJson(files.get(path) ?? "") ?? {}) as AgentOptions;
      return { ...namedAgent(container), rpc, options, all: [...running.values()].map(namedAgent) };
    } catch (error) {
      failures.push((error as Error).message);
    }
  }
  throw new UserError(`No agent of stack ${stack} answers:\n${failures.join("\n")}`);
}

/** Another agent is tried only while connecting, not when the work fails: an event must not be sent twice. */
export async function throughAgent<T>(
  engine: Engine,
  stack: string,
  work: (agent: Agent) => Promise<T>,
): Promise<T> {
  const agent = await openAgent(engine, stack);
  try {
    return await work(agent);
  } catch (error) {
    throw error instanceof RpcError ? new UserError(error.message) : error;
  } finally {
    await agent.rpc.close();
  }
}

export function agentOrder(containers: readonly string[], avoid?: string): string[] {
  const rank = (name: string) => (name === avoid ? 2 : name.endsWith("-seed") ? 0 : 1);
  return containers.toSorted((a, b) => rank(a) - rank(b) || compareNames(a, b));
}

/** By container name. */
export async function runningAgents(
  engine: Engine,
  stack: string,
): Promise<Map<string, FoundContainer>> {
  const found = await listContainers(engine, labelsOf(currentProject(), stack)).catch(
    (error: unknown) => {
      throw new UserError(noAnswerMessage(engine, error));
    },
  );
  return new Map(runningAgentContainers(found).map((container) => [container.name, container]));
}

/** Turns the values of `--tag NAME=REGEXP` into the filters that Serf takes. */
export function tagFilters(tagOptions: readonly string[]): Record<string, string> {
  const filters = new Map<string, string>();
  for (const filter of tagOptions) {
    const [, name, expression] = /^([^=]+)=(.*)$/s.exec(filter) ?? [];
    if (name === undefined || expression === undefined) {
      throw new UserError(
        `--tag must be NAME=REGEXP, for example role=joiner, but is "${filter}".`,
      );
    }
    if (filters.has(name)) {
      throw new UserError(
        `--tag must name each tag once, but names "${name}" twice; write ${name}=ONE|OTHER.`,
      );
    }
    // Serf anchors the expression when it lists members, but not when it filters a query. Anchor it
    // always; the group keeps an expression with "|" together.
    filters.set(name, `^(?:${expression})$`);
  }
  return Object.fromEntries(filters);
}

/** Adds a possible cause to an error: Serf closes the connection on a regular expression it cannot parse. */
export function explained(message: string, tagOptions: readonly string[]): string {
  if (tagOptions.length === 0 || !/client closed|closed the connection/.test(message))
    return message;
  const list = tagOptions.map((filter) => `--tag ${filter}`).join(" ");
  return `${message}\nSerf may not be able to parse a regular expression (https://golang.org/s/re2syntax): ${list}`;
}
