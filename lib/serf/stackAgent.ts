/**
 * The host's agent of a stack, wherever on this host it was started: in this clone, or in another with the same state. It is
 * found among the processes of this Linux host, without the files that this clone has of it.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { portsIn, tcpListen } from "../host/procNet.ts";
import { labelsOf } from "../naming/labels.ts";
import { type Names, namesOf, project } from "../naming/names.ts";
import { agentsThatRun, type FoundContainer } from "../docker/found.ts";
import { listContainers } from "../docker/inventory.ts";
import { firstAnswer } from "../host/run.ts";
import { startTimeOf } from "../host/startTime.mjs";
import { openWithFiles, toHostAgent } from "./open.ts";
import { SerfRpc } from "./rpc.ts";
import { tokenPath } from "./config.ts";
import {
  agentFiles,
  endAgent,
  isAgentCommand,
  linkOf,
  livingAgent,
  type ProcessIdentity,
  stopAgent,
} from "./process.ts";

export interface StackAgent {
  readonly name: string;
  readonly dir: string;
  /** Returns the stack's RPC token; undefined if it cannot be read. */
  readonly token: () => string | Promise<string | undefined>;
}

export interface FoundAgent extends RunningAgent {
  readonly belonging: Belonging;
  /** Whether the files in this clone's folder are its own. */
  readonly isHere: boolean;
}

export async function findAgents({ name, dir, token }: StackAgent): Promise<FoundAgent[]> {
  const here = livingAgent(dir)?.pid;
  const agents = runningAgents(name);
  const known = agents.length === 0 ? undefined : await token();
  return await Promise.all(
    agents.map(async (agent) => {
      const isHere = agent.pid === here;
      const belonging = known === undefined ? "unknown" : await belongingOf(agent, known);
      return { ...agent, isHere, belonging: isHere && belonging === "unknown" ? "own" : belonging };
    }),
  );
}

/** @returns all agents with its name that were running; those that are not the stack's own keep running. */
export async function stopStackAgent(agent: StackAgent): Promise<FoundAgent[]> {
  const agents = await findAgents(agent);
  if (!agents.some(isForeignHere)) await stopAgent(agent.dir);
  for (const { belonging, isHere, dir, ...one } of agents) {
    if (belonging !== "own" || isHere) continue;
    await endAgent(one);
    if (dir !== undefined) await removeFiles(dir);
  }
  return agents;
}

/** Whether this clone's folder has the agent of another stack with the same name, in another state. */
export function isForeignHere({ isHere, belonging }: FoundAgent): boolean {
  return isHere && belonging !== "own";
}

export async function removeFiles(dir: string): Promise<void> {
  await rm(dir, { recursive: true, force: true });
  // The stacks share this folder; the last one removes it.
  await rmdir(dirname(resolve(dir))).catch(() => undefined);
}

/** The agent of a stack of which only the folder is known: the engine has the token. */
export function agentIn(dir: string): StackAgent {
  const stack = basename(dir);
  const token = async () => await tokenIn(await listContainers(labelsOf(project, stack)));
  return { name: namesOf(project, stack).host, dir, token };
}

/** Reads the RPC token of a stack from the first of its containers that answers. */
export async function tokenIn(containers: readonly FoundContainer[]): Promise<string | undefined> {
  return await firstAnswer(agentsThatRun(containers), async ({ name }) => {
    const { rpc, files } = await openWithFiles(name, [tokenPath], { timeout: 3000 });
    await rpc.close();
    return files.get(tokenPath);
  }).catch(() => undefined);
}

export interface RunningAgent extends ProcessIdentity {
  readonly name: string;
  readonly args: readonly string[];
  /** The folder of its files, which may be gone; undefined if the process belongs to another user. */
  readonly dir: string | undefined;
  /** Whether its files are gone, so that no command finds it by them. */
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
 * an agent belongs to: another clone may have a stack of this name, and this clone another backend. So end one only if
 * it is of this clone, and somebody has confirmed it.
 */
export function abandonedAgents({ host, hostAgentDir }: Names) {
  const own = join(realpathSync("."), hostAgentDir);
  return runningAgents(host).flatMap((agent) => {
    const { dir, isAbandoned } = agent;
    return dir === undefined || !isAbandoned ? [] : { ...agent, dir, isOfThisClone: dir === own };
  });
}

export type Belonging = "own" | "foreign" | "unknown";

/**
 * Finds out whether an agent belongs to the stack with this RPC token, which never changes. Only if the agent's own
 * file with it is gone is the agent asked, and only if it is a process of this user, who can read the token anyway.
 */
export async function belongingOf(
  { pid, name, dir }: RunningAgent,
  token: string,
): Promise<Belonging> {
  if (dir === undefined) return "unknown";
  const own = contentOf(agentFiles(cwdOf(pid)).token);
  if (own !== undefined) return own === token ? "own" : "foreign";
  const user = statSync(`/proc/${pid}`, { throwIfNoEntry: false })?.uid;
  const port = user === process.getuid?.() ? rpcPortOf(pid) : undefined;
  if (port === undefined) return "unknown";
  try {
    const rpc = await SerfRpc.open(toHostAgent(port), { name, token, timeout: 3000 });
    await rpc.close();
    return "own";
  } catch {
    return "unknown";
  }
}

function runningAgent(pid: number, name: string): RunningAgent | undefined {
  const command = contentOf(`/proc/${pid}/cmdline`)?.split("\0").slice(0, -1) ?? [];
  if (!isAgentCommand(command) || !command.includes(`-node=${name}`)) return undefined;
  const born = startTimeOf(pid);
  // A process in a container or on a simulated host has a network of its own.
  const network = linkOf(`/proc/${pid}/ns/net`);
  const isHere = network === undefined || network === linkOf("/proc/self/ns/net");
  if (born === undefined || !isHere) return undefined;
  const dir = linkOf(cwdOf(pid))?.replace(/ \(deleted\)$/, "");
  const isAbandoned = dir !== undefined && !existsSync(agentFiles(cwdOf(pid)).process);
  return { pid, born, name, args: command.slice(1), dir, isAbandoned };
}

/** This link leads to the folder even after it was moved. */
function cwdOf(pid: number): string {
  return `/proc/${pid}/cwd`;
}

/** The port at which an agent's RPC listens: its gossip is not on loopback. */
function rpcPortOf(pid: number): number | undefined {
  const files = readdirSync(`/proc/${pid}/fd`).map((fd) => linkOf(`/proc/${pid}/fd/${fd}`) ?? "");
  const inodes = new Set(files.flatMap((file) => /^socket:\[(\d+)\]$/.exec(file)?.[1] ?? []));
  const loopback = (contentOf("/proc/net/tcp") ?? "")
    .split("\n")
    .filter((line) => line.includes(" 0100007F:"));
  return portsIn(loopback.join("\n"), tcpListen, inodes)[0];
}

/** Undefined if the file is missing, or unreadable for this user. */
function contentOf(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}
