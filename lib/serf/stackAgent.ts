/**
 * Finds a stack's host agent, whether this clone or another clone with the same state started it. The search uses the
 * process list of this Linux host, not this clone's files.
 */
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { Engine } from "../docker/engine.ts";
import { tryOrUndefined } from "../system/errors.ts";
import { tryReadFile } from "../system/optionalFiles.ts";
import { netTable, portsIn, tcpListen } from "../system/procNet.ts";
import { labelsOf } from "../naming/labels.ts";
import { type Names, namesOf, project, withoutSuffix } from "../naming/names.ts";
import { runningAgentContainers, type FoundContainer } from "../docker/found.ts";
import { listContainers } from "../docker/inventory.ts";
import { firstAnswer } from "../system/run.ts";
import { startTimeOf } from "../system/startTime.mjs";
import { tokenPath } from "./config.ts";
import { connectToHostAgent, readAgentFile } from "./open.ts";
import {
  agentFiles,
  terminateAgent,
  isAgentCommand,
  linkOf,
  readRunningAgent,
  type ProcessIdentity,
  stopAgent,
} from "./process.ts";
import { SerfRpc } from "./rpc.ts";
import { nodeNameIn } from "./start.ts";
import type { StopMode } from "./stop.ts";

export interface StackAgent {
  readonly name: string;
  readonly dir: string;
  /** Returns the stack's RPC token; undefined if it cannot be read. */
  readonly token: () => string | Promise<string | undefined>;
}

export interface FoundAgent extends RunningAgent {
  readonly belonging: AgentOwnership;
  /** Whether the files in this clone's folder belong to this agent. */
  readonly isHere: boolean;
}

export async function findAgents({ name, dir, token }: StackAgent): Promise<FoundAgent[]> {
  const localPid = readRunningAgent(dir)?.pid;
  const agents = runningAgents(name);
  const stackToken = agents.length === 0 ? undefined : await token();
  return await Promise.all(
    agents.map(async (agent) => {
      const isHere = agent.pid === localPid;
      const belonging =
        stackToken === undefined ? "unknown" : await checkAgentOwnership(agent, stackToken);
      return { ...agent, isHere, belonging: isHere && belonging === "unknown" ? "own" : belonging };
    }),
  );
}

/** @returns all agents with this name that were running. Agents of other stacks keep running. */
export async function stopStackAgent(agent: StackAgent, mode?: StopMode): Promise<FoundAgent[]> {
  const agents = await findAgents(agent);
  if (!agents.some(isForeignAgentInClone)) await stopAgent(agent.dir, mode);
  for (const { belonging, isHere, dir, ...identity } of agents) {
    if (belonging !== "own" || isHere) continue;
    await terminateAgent(identity, mode);
    if (dir !== undefined) await removeAgentFolder(dir);
  }
  return agents;
}

/** Whether this clone's folder has the agent of another stack with the same name, in another state. */
export function isForeignAgentInClone({ isHere, belonging }: FoundAgent): boolean {
  return isHere && belonging !== "own";
}

export async function removeAgentFolder(dir: string): Promise<void> {
  await rm(dir, { recursive: true, force: true });
  // The stacks share this folder; the last one removes it.
  await rmdir(dirname(resolve(dir))).catch(() => undefined);
}

/** The agent of a stack for which only the folder is known. The token is read from the stack's containers. */
export function agentIn(engine: Engine, dir: string): StackAgent {
  const stack = basename(dir);
  const token = async () =>
    await readRpcToken(await listContainers(engine, labelsOf(project, stack)));
  return { name: namesOf(project, stack).host, dir, token };
}

/** Reads the RPC token of a stack from the first of its containers that answers. */
export async function readRpcToken(
  containers: readonly FoundContainer[],
): Promise<string | undefined> {
  const readToken = ({ name, engine }: FoundContainer) =>
    readAgentFile(engine, name, tokenPath, 3000);
  return await firstAnswer(runningAgentContainers(containers), readToken).catch(() => undefined);
}

export interface RunningAgent extends ProcessIdentity {
  readonly name: string;
  readonly args: readonly string[];
  /** The agent's folder, which may be gone; undefined if the process belongs to another user. */
  readonly dir: string | undefined;
  /** Whether the agent's files are gone, so that commands cannot find the agent through them. */
  readonly isAbandoned: boolean;
}

/** The running agents on this host that have this member name, whichever clone or state they belong to. */
export function runningAgents(name: string): RunningAgent[] {
  if (process.platform !== "linux") return [];
  const pids = readdirSync("/proc").filter((entry) => /^\d+$/.test(entry));
  return pids.flatMap((pid) => runningAgent(Number(pid), name) ?? []);
}

/**
 * The stack's running agents whose files are gone, for example after `git clean -fdx`. Nothing shows which state such
 * an agent belongs to: another clone may have a stack of this name, and this clone another backend. So only stop an
 * agent that belongs to this clone, and only after the user has confirmed.
 */
export function abandonedAgents({ host, hostAgentDir }: Names) {
  const ownDir = join(realpathSync("."), hostAgentDir);
  return runningAgents(host).flatMap((agent) => {
    const { dir, isAbandoned } = agent;
    return dir === undefined || !isAbandoned
      ? []
      : { ...agent, dir, isOfThisClone: dir === ownDir };
  });
}

export type AgentOwnership = "own" | "foreign" | "unknown";

/**
 * Determines whether an agent belongs to the stack with this RPC token, which never changes. The token is only sent to
 * the agent if its token file is gone and its process belongs to this user, who can read the token anyway.
 */
export async function checkAgentOwnership(
  { pid, name, dir }: RunningAgent,
  token: string,
): Promise<AgentOwnership> {
  if (dir === undefined) return "unknown";
  const agentToken = tryReadFile(agentFiles(cwdOf(pid)).token);
  if (agentToken !== undefined) return agentToken === token ? "own" : "foreign";
  const user = statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid;
  const port = user === process.getuid?.() ? rpcPortOf(pid) : undefined;
  if (port === undefined) return "unknown";
  try {
    const rpc = await SerfRpc.open(connectToHostAgent(port), { name, token, timeout: 3000 });
    await rpc.close();
    return "own";
  } catch {
    return "unknown";
  }
}

function runningAgent(pid: number, name: string): RunningAgent | undefined {
  const command = tryReadFile(`/proc/${pid}/cmdline`)?.split("\0").slice(0, -1) ?? [];
  if (!isAgentCommand(command) || withoutSuffix(nodeNameIn(command)) !== name) return undefined;
  const born = startTimeOf(pid);
  // A process in a container or on a simulated host has a network of its own.
  const network = linkOf(`/proc/${pid}/ns/net`);
  const isSameNetwork = network === undefined || network === linkOf("/proc/self/ns/net");
  if (born === undefined || !isSameNetwork) return undefined;
  const dir = linkOf(cwdOf(pid))?.replace(/ \(deleted\)$/, "");
  const isAbandoned = dir !== undefined && !existsSync(agentFiles(cwdOf(pid)).process);
  return { pid, born, name, args: command.slice(1), dir, isAbandoned };
}

/** This link points to the folder even after the folder was moved. */
function cwdOf(pid: number): string {
  return `/proc/${pid}/cwd`;
}

/** An agent's RPC port, if this user can see it. Only the RPC listens on loopback; gossip does not. */
export function rpcPortOf(pid: number): number | undefined {
  const files = openFilesOf(pid);
  const inodes = new Set(files.flatMap((file) => /^socket:\[(\d+)\]$/.exec(file)?.[1] ?? []));
  const loopback = netTable("tcp")
    .split("\n")
    .filter((line) => line.includes(" 0100007F:"));
  return portsIn(loopback.join("\n"), tcpListen, inodes)[0];
}

/** Empty if the process has exited, or belongs to another user. */
function openFilesOf(pid: number): string[] {
  const descriptors = tryOrUndefined(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
  return descriptors.flatMap((fd) => linkOf(`/proc/${pid}/fd/${fd}`) ?? []);
}
