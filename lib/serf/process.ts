import { spawn } from "node:child_process";
import { once } from "node:events";
import { readlinkSync, realpathSync } from "node:fs";
import { mkdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { tryOrUndefined } from "../system/errors.ts";
import { parseJson } from "../system/json.ts";
import { tryReadFile } from "../system/optionalFiles.ts";
import { poll } from "../system/poll.ts";
import { startTimeOf } from "../system/startTime.mjs";
import { replaceFile } from "../system/writtenFiles.ts";
import type { AgentOptions } from "./config.ts";
import { openRotatingLog } from "./rotatingLog.ts";
import { stopGrace, type StopMode } from "./stop.ts";

export type AgentFiles = Readonly<ReturnType<typeof agentFiles>>;

export function agentFiles(dir: string) {
  return {
    dir,
    binary: join(dir, "serf-binary"),
    /** Serf's command line for users, with the RPC token. */
    client: join(dir, "serf"),
    token: join(dir, "rpc-token"),
    keyring: join(dir, "keyring"),
    /** Has the member's own tags too. */
    config: join(dir, "agent.json"),
    /** The tags that belong to the stack. */
    declaredTags: join(dir, "declared-tags.json"),
    log: join(dir, "agent.log"),
    snapshot: join(dir, "snapshot"),
    /** Identifies the agent's process. */
    process: join(dir, "process.json"),
  };
}

export interface AgentProcess {
  readonly pid: number;
  /** The kernel's boot ID and the process's start time in clock ticks. */
  readonly born: string;
  readonly args: readonly string[];
  /** The keys of Serf's configuration that it was started with. Default: none. */
  readonly options?: AgentOptions | undefined;
  /** Differs for each start that a deployment requested. */
  readonly generation: string;
}

export type ProcessIdentity = Pick<AgentProcess, "pid" | "born">;

export function readRunningAgent(dir: string): AgentProcess | undefined {
  // A file that is missing, or was truncated by a full disk or a crash, identifies no agent.
  const agent = parseJson(tryReadFile(agentFiles(dir).process) ?? "") as AgentProcess | undefined;
  return agent && isRunning(agent) ? agent : undefined;
}

/** The file name of an image's Serf binary. Each image has its own, so that a partial copy never runs. */
export function binaryName(image: string): string {
  return `serf-${image.replaceAll(/[^\w.-]/g, "-")}`;
}

export interface AgentStartup extends Pick<AgentProcess, "args" | "options" | "generation"> {
  readonly image: string;
}

export function runningHostAgent(dir: string) {
  const agent = readRunningAgent(dir);
  return (
    agent && {
      /** Whether the agent was started with these parameters, so that at most its configuration file differs. */
      isAsStarted: ({ args, options, generation, image }: AgentStartup) =>
        agent.generation === generation &&
        isDeepStrictEqual(agent.args, args) &&
        isDeepStrictEqual(agent.options, options) &&
        linkOf(agentFiles(dir).binary) === binaryName(image),
    }
  );
}

/** A symlink's target; undefined if the link is missing, or unreadable for this user. */
export function linkOf(path: string): string | undefined {
  return tryOrUndefined(() => readlinkSync(path));
}

/** Whether the running agent has its files in another folder, because this clone is a copy of the agent's clone. */
export function runsInAnotherFolder(dir: string): boolean {
  const agent = readRunningAgent(dir);
  // Unknown without /proc, or for another user's process.
  const folder = agent && linkOf(`/proc/${agent.pid}/cwd`);
  return folder !== undefined && folder !== realpathSync(dir);
}

/** The leading arguments of every host agent. The paths are relative, so that the clone can be moved. */
const commonArguments = ["agent", "-config-file=agent.json", "-snapshot=snapshot"];

/** Whether a process with this command line is a host agent that {@link startAgent} has started. */
export function isAgentCommand([binary = "", ...args]: readonly string[]): boolean {
  return (
    basename(binary) === agentFiles(".").binary &&
    commonArguments.every((argument, index) => args[index] === argument)
  );
}

/** Starts the agent, detached from this process and its terminal. The files must be in an absolute folder. */
export async function startAgent(
  files: AgentFiles,
  config: string,
  { args, options, generation }: Omit<AgentStartup, "image">,
): Promise<void> {
  await mkdir(files.dir, { recursive: true, mode: 0o700 });
  await writeFile(files.config, config, { mode: 0o600 });
  await advanceClock(files.snapshot);
  const log = await openRotatingLog(files.log);
  try {
    // The agent must not inherit the caller's pipes: a reader of those would wait until the agent exits.
    const child = spawn(files.binary, [...commonArguments, ...args], {
      cwd: files.dir,
      detached: true,
      stdio: ["ignore", log, log],
    });
    await once(child, "spawn");
    child.unref();
    const pid = child.pid!;
    const agent = { pid, born: startTimeOf(pid) ?? "", args, options, generation };
    await replaceFile(files.process, JSON.stringify(agent));
  } finally {
    log.destroy();
  }
}

/** Makes the running agent reload its configuration file, which applies what needs no restart. */
export function reloadAgentConfig(dir: string): void {
  const agent = readRunningAgent(dir);
  if (agent !== undefined) signal(agent.pid, "SIGHUP");
}

/** Sets the agent's Lamport clock ahead of all its earlier messages; docker/member/internal/agent/snapshot.go does the same and explains why. */
async function advanceClock(snapshot: string): Promise<void> {
  const content = await readFile(snapshot).catch(() => Buffer.of());
  // A kill or a full disk can leave half a line at the end, which would swallow the next one.
  const completeLength = content.lastIndexOf("\n") + 1;
  if (completeLength < content.length) await truncate(snapshot, completeLength);
  const lines = content.toString("utf8", 0, completeLength);
  const lastClock = Number([...lines.matchAll(/^clock: (\d+)$/gm)].at(-1)?.[1] ?? 0);
  const now = Date.now();
  if (now > lastClock) await writeFile(snapshot, `clock: ${now}\n`, { flag: "a", mode: 0o600 });
}

export async function stopAgent(dir: string, mode?: StopMode): Promise<void> {
  const agent = readRunningAgent(dir);
  if (agent !== undefined) await terminateAgent(agent, mode);
  await rm(agentFiles(dir).process, { force: true });
}

/** SIGTERM makes an agent leave the cluster. */
const stopSignals = { leave: ["SIGTERM", "SIGKILL"], kill: ["SIGKILL"] } as const;

/** Fails if the agent belongs to another user. */
export async function terminateAgent(
  agent: ProcessIdentity,
  mode: StopMode = "leave",
): Promise<void> {
  for (const name of stopSignals[mode]) {
    if (isRunning(agent)) signal(agent.pid, name);
    await poll(() => !isRunning(agent), {
      until: Boolean,
      timeout: stopGrace * 1000,
      interval: 50,
    });
  }
}

function isRunning({ pid, born }: ProcessIdentity): boolean {
  return startTimeOf(pid) === born;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EPERM") {
      throw new Error(
        `The host agent, process ${pid}, belongs to another user. Run the command as that user or as root.`,
      );
    }
    // The process may have exited in the meantime.
    if (code !== "ESRCH") throw error;
  }
}

/** The end of the agent's log for an error message, without this project's own RPC connections. */
export async function logTail(dir: string): Promise<string> {
  const text = await readFile(agentFiles(dir).log, "utf8").catch(() => "");
  const lines = text.trimEnd().split("\n");
  const relevantLines = lines.filter((line) => !line.includes("agent.ipc: Accepted client"));
  return relevantLines.slice(-5).join("\n");
}
