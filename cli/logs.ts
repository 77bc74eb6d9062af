/** `npm run logs`: prints what the members and their apps have logged, in one stream with their names. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { hasWorkload } from "../lib/cluster/containers/readiness.ts";
import { environmentFor } from "../lib/docker/engine.ts";
import { inspect } from "../lib/docker/inventory.ts";
import { ownCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import type { Mask } from "../lib/output/masking.ts";
import { print } from "../lib/output/printable.ts";
import { pause } from "../lib/system/run.ts";
import { inspectCommands } from "./commandLines/cluster.ts";
import { hostProcessFiles, printHostLog } from "./logs/hostProcess.ts";
import { type LogLine, logLines } from "./logs/logLines.ts";
import { masksOf } from "./logs/logMasks.ts";
import { command } from "./stack/command.ts";
import { type StackContainer, stackContainers } from "./stack/clusters.ts";
import { warnIfForeignCluster } from "./stack/engineOfStack.ts";
import type { Stack } from "./stack/state.ts";

/** Milliseconds between polls for new containers. */
const pollInterval = 2000;

await command(inspectCommands.logs, async ({ positionals, options, ...target }) => {
  const { follow = false, since, apps = false, agents = false } = options;
  const tail = options.tail ?? (follow ? "10" : "100");
  if (!/^(\d+|all)$/.test(tail)) {
    throw new UserError(`--tail must be a whole number or all, but is "${tail}".`);
  }
  if (apps && agents)
    throw new UserError("--apps and --agents exclude each other; leave both out for all.");
  const listContainers = async () => {
    const all = await stackContainers(target, positionals);
    return all.filter((found) => (found.isApp ? !agents : !apps || hasWorkload(found)));
  };
  const containers = await listContainers();
  if (containers.length === 0) {
    const host = apps ? undefined : hostProcessFiles(target.stack, positionals[0] ?? "");
    if (host && since)
      throw new UserError(
        "The host agent logs into a file, for which --since does not work; use --tail.",
      );
    if (host) return await printHostLog(host, tail, follow);
    const filterText = positionals.length === 0 ? "" : ` at "${positionals.join(" ")}"`;
    throw new UserError(
      `Stack ${target.stack} has nothing${filterText} that logs; ${ownCommand("members")} lists its members.`,
    );
  }
  await warnIfForeignCluster(target);
  const sinceFlags = since ? ["--since", since] : [];
  const flags = ["--tail", tail, ...sinceFlags];
  const started = containers.filter(hasStarted);
  // All lines of a container that starts later are new.
  const flagsOf = ({ id }: StackContainer) =>
    started.some((container) => container.id === id) ? flags : sinceFlags;
  if (follow) return await followLogs(target, listContainers, flagsOf);
  await printLogs(target, started, flags);
  return 0;
});

/** Until then a container has no log to follow, and may not have its secrets yet. */
function hasStarted({ state }: StackContainer): boolean {
  return state !== "created";
}

async function printLogs(
  target: Stack,
  containers: readonly StackContainer[],
  flags: readonly string[],
): Promise<void> {
  const width = Math.max(...containers.map(({ title }) => title.length));
  const masks = await masksOf(target, containers);
  const logs = await Promise.all(
    containers.map(async (container, index) => {
      const lines: LogLine[] = [];
      const code = await readLog(container, masks[index]!, flags, (line) => lines.push(line));
      // The Docker client's own error message is the last line.
      if (code !== 0) throw new UserError(lines.at(-1)?.text ?? `docker logs exited with ${code}.`);
      return lines.map(({ time, text }) => ({
        time,
        text: `${container.title.padEnd(width)}  ${text}`,
      }));
    }),
  );
  const all = logs.flat().sort((a, b) => (a.time < b.time ? -1 : 1));
  for (const { text } of all) print(text);
}

/** @param list returns the current containers. */
async function followLogs(
  target: Stack,
  list: () => Promise<readonly StackContainer[]>,
  flagsOf: (container: StackContainer) => readonly string[],
): Promise<number> {
  const stop = new AbortController();
  // The reader closed the pipe, for example `head`.
  process.stdout.once("error", () => stop.abort());
  const followedIds = new Set<string>();
  let width = 0;
  while (!stop.signal.aborted) {
    const newContainers = (await list())
      .filter(hasStarted)
      .filter(({ id }) => !followedIds.has(id));
    const masks = await masksOf(target, newContainers);
    width = Math.max(width, ...newContainers.map(({ title }) => title.length));
    for (const [index, container] of newContainers.entries()) {
      followedIds.add(container.id);
      const prefix = container.title.padEnd(width);
      const printLine = ({ text }: LogLine) => print(`${prefix}  ${text}`);
      const follow = (flags: readonly string[]) =>
        readLog(container, masks[index]!, ["--follow", ...flags], printLine, stop.signal);
      // It fails when the container is removed, and when the command ends.
      followRuns(container, flagsOf(container), follow, stop.signal).catch(() => undefined);
    }
    await pause(pollInterval);
  }
  return 0;
}

/** `docker logs` ends when the container exits, but that starts again after a crash, and for each run of a job. */
async function followRuns(
  { engine, id }: StackContainer,
  flags: readonly string[],
  follow: (flags: readonly string[]) => Promise<number>,
  signal: AbortSignal,
): Promise<void> {
  const readState = async () => (await inspect(engine, id)).State;
  for (;;) {
    const { StartedAt } = await readState();
    if ((await follow(flags)) !== 0) return;
    flags = ["--since", (await readState()).FinishedAt];
    while ((await readState()).StartedAt === StartedAt)
      await pause(pollInterval, undefined, { signal });
  }
}

/** Reads both streams of a container's log, and returns the docker client's exit code. */
async function readLog(
  { id, engine }: StackContainer,
  mask: Mask,
  flags: readonly string[],
  onLine: (line: LogLine) => void,
  signal?: AbortSignal,
): Promise<number> {
  const client = spawn("docker", ["logs", "--timestamps", ...flags, id], {
    stdio: ["ignore", "pipe", "pipe"],
    env: environmentFor(engine),
    signal,
  });
  const readers = [client.stdout, client.stderr].map(async (stream) => {
    for await (const line of logLines(stream.setEncoding("utf8"), mask)) onLine(line);
  });
  await Promise.all([once(client, "close"), ...readers]);
  return client.exitCode ?? 1;
}
