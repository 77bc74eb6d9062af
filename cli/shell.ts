/** `npm run shell`: runs a program in the container of an app or of a member. */
import { dirname } from "node:path";
import { type Engine, environmentFor } from "../lib/docker/engine.ts";
import { createContainer } from "../lib/docker/requests.ts";
import { ownCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { foreground } from "../lib/system/foreground.mjs";
import { programBehind, secretsEntrypointIn, restoreEnvCommand } from "../lib/apps/entrypoint.ts";
import { hasWorkload } from "../lib/cluster/containers/readiness.ts";
import type { FoundContainer } from "../lib/docker/found.ts";
import { memberProgram } from "../lib/naming/names.ts";
import { getArchive, putArchive, putFiles } from "../lib/docker/archive.ts";
import { inspect } from "../lib/docker/inventory.ts";
import { secretsFolder } from "../lib/docker/secrets.ts";
import { inspectCommands } from "./commandLines/cluster.ts";
import { hostProcessFiles } from "./logs/hostProcess.ts";
import { stackContainers } from "./stack/clusters.ts";
import { command } from "./stack/command.ts";
import { warnIfForeignCluster } from "./stack/engineOfStack.ts";

/** The host settings that a new container copies from the app's container. */
const copiedHostSettings = ["Memory", "MemorySwap", "CpuPeriod", "CpuQuota", "SecurityOpt", "Init"];

await command(
  inspectCommands.shell,
  async ({ positionals: [member = "", ...program], options, ...target }) => {
    const { agent = false, new: isNew = false } = options;
    if (agent && isNew) throw new UserError("--agent and --new exclude each other; choose one.");
    const found = await stackContainers(target, [member]);
    const running = found.filter(({ isRunning, isApp }) => isRunning && !(agent && isApp));
    const chosen = isNew
      ? // A stopped app qualifies too: the command may be what fixes it.
        [...running, ...found].find(({ isApp }) => isApp)
      : (running.find(({ isApp }) => isApp) ?? running[0]);
    if (chosen === undefined && !isNew && found.length > 0) {
      throw new UserError(`${member} is not running; ${ownCommand("logs", member)} shows why.`);
    }
    if (chosen === undefined) {
      const host = hostProcessFiles(target.stack, member);
      if (host !== undefined) {
        throw new UserError(
          `The host agent is a process on this machine, so use your own shell: \`${host.client} members\`.`,
        );
      }
      const all = await stackContainers(target);
      const names = all.filter(({ isApp }) => !isApp).map(({ title }) => title);
      throw new UserError(
        `${isNew ? "No app is" : "Nothing runs"} at "${member}"; the members of stack ${target.stack} are ${names.join(", ") || "not up"}.`,
      );
    }
    await warnIfForeignCluster(target);
    const flags = needsTty() ? ["--interactive", "--tty"] : ["--interactive"];
    const { engine, id } = chosen;
    const run = commandOf(program);
    const args = isNew
      ? ["start", "--attach", "--interactive", await createSimilarContainer(engine, id, run)]
      : ["exec", ...flags, id, ...(await environmentCommand(engine, chosen)), ...run];
    return await foreground("docker", args, { env: environmentFor(engine) });
  },
);

/** Not for redirected output: a TTY changes its line ends, and mixes standard error into it. */
function needsTty(): boolean {
  return process.stdin.isTTY && process.stdout.isTTY;
}

/** The command that gives a program the variables that only the container's first process has, such as secrets. */
async function environmentCommand(engine: Engine, container: FoundContainer): Promise<string[]> {
  if (hasWorkload(container)) return [memberProgram, "exec"];
  const { Entrypoint, Env } = (await inspect(engine, container.id)).Config;
  const secretsEntry = secretsEntrypointIn(Entrypoint);
  return secretsEntry.length > 0 ? [...secretsEntry, ...restoreEnvCommand(Env ?? [])] : [];
}

/** A single string is a shell command; several strings are a program and its arguments. */
function commandOf([first = "sh", ...others]: readonly string[]): string[] {
  return others.length === 0 ? ["sh", "-c", first] : [first, ...others];
}

/** Creates a container with the image, environment, secrets and network of an app's container, and returns its ID. */
async function createSimilarContainer(
  engine: Engine,
  container: string,
  command: readonly string[],
): Promise<string> {
  const { Image, Config, HostConfig, NetworkSettings } = await inspect(engine, container);
  if (Config.Labels?.["com.docker.swarm.service.id"] !== undefined) {
    throw new UserError(
      "--new is not possible for a service of a Swarm, whose secrets only its own tasks get; leave it out.",
    );
  }
  const entry = secretsEntrypointIn(Config.Entrypoint);
  const id = await createContainer(engine, {
    Image,
    ...(entry.length > 0 && { Entrypoint: entry }),
    Cmd: entry.length > 0 ? await programBehind(engine, Image, command, Config.Env ?? []) : command,
    Env: Config.Env,
    User: Config.User,
    Tty: needsTty(),
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      ...Object.fromEntries(copiedHostSettings.map((name) => [name, HostConfig[name]])),
      NetworkMode: Object.keys(NetworkSettings.Networks ?? {})[0],
      AutoRemove: true,
    },
  });
  const files = await getArchive(engine, container, secretsFolder);
  if (files !== undefined) {
    // Minimal images lack the parent folder.
    await putFiles(engine, id, [{ path: `${dirname(secretsFolder)}/`, mode: 0o755 }]);
    await putArchive(engine, id, dirname(secretsFolder), files);
  }
  return id;
}
