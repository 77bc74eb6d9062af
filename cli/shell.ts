/** `npm run shell`: runs a program in the container of an app or of a member. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { pack } from "tar-stream";
import { currentEnvironment, onEngine } from "../lib/docker/scope.ts";
import { UserError } from "../lib/host/errors.ts";
import { engine } from "../lib/docker/api.ts";
import { programBehind, readingEntryIn, restoringEntry, secretsFolder } from "../lib/apps/entrypoint.ts";
import { getArchive, putArchive } from "../lib/docker/archive.ts";
import { inspect } from "../lib/docker/inventory.ts";
import { stackContainers } from "./support/stack/clusters.ts";
import { command } from "./support/stack/arguments.ts";
import { tellOther } from "./support/stack/engineOfStack.ts";

/** What a new container of an app has in common with it, beside the image and the environment. */
const shared = ["Memory", "MemorySwap", "CpuPeriod", "CpuQuota", "SecurityOpt", "Init"];

await command(
  {
    command: "npm run shell",
    purpose:
      "Opens a shell beside a member: in its app, or in the agent's container if it has none. With a command it runs that " +
      "instead; one with options goes after `--`.",
    positionals: ["MEMBER", "[COMMAND...]"],
    options: {
      agent: { help: "in the agent's container, also if there is an app" },
      new: {
        help: "in a new container of the app, without its volumes, which is removed at the end",
      },
    },
  },
  async ({ positionals: [member = "", ...program], options, ...place }) => {
    const { agent = false, new: isNew = false } = options;
    if (agent && isNew) throw new UserError("--agent and --new exclude each other; choose one.");
    const found = await stackContainers(place, [member]);
    const running = found.filter(({ isRunning }) => isRunning);
    const chosen = isNew
      ? // Also beside one that does not run: it may need what is done there.
        [...running, ...found].find(({ isApp }) => isApp)
      : (running.find(({ isApp }) => isApp !== agent) ?? running[0]);
    if (chosen === undefined) {
      const all = await stackContainers(place);
      const names = all.filter(({ isApp }) => !isApp).map(({ title }) => title);
      throw new UserError(
        `${isNew ? "No app is" : "Nothing runs"} at "${member}"; the members of stack ${place.stack} are ${names.join(", ") || "not up"}.`,
      );
    }
    await tellOther(place);
    // A terminal is wanted only where there is one, so that the output can go into a pipe.
    const flags = process.stdin.isTTY ? ["--interactive", "--tty"] : ["--interactive"];
    return await onEngine(chosen.engine, async () => {
      if (!isNew) {
        const { Entrypoint, Env } = (await inspect(chosen.id)).Config;
        const reading = readingEntryIn(Entrypoint);
        const entry = reading.length > 0 ? [...reading, ...restoringEntry(Env ?? [])] : [];
        return await runClient(["exec", ...flags, chosen.id, ...entry, ...commandOf(program)]);
      }
      const container = await makeAlike(chosen.id, commandOf(program));
      return await runClient(["start", "--attach", "--interactive", container]);
    });
  },
);

/** One text is for a shell; several are a program and its arguments. */
function commandOf([first = "sh", ...others]: readonly string[]): string[] {
  return others.length === 0 ? ["sh", "-c", first] : [first, ...others];
}

async function runClient(args: readonly string[]): Promise<number> {
  const client = spawn("docker", args, { stdio: "inherit", env: currentEnvironment() });
  // There is no code if a signal ended it.
  const [code] = (await once(client, "exit")) as [number | null];
  return code ?? 1;
}

/** Makes a container with the image, the variables, the secrets and the network of an app's, and returns its ID. */
async function makeAlike(container: string, command: readonly string[]): Promise<string> {
  const { Image, Config, HostConfig, NetworkSettings } = await inspect(container);
  if (Config.Labels?.["com.docker.swarm.service.id"] !== undefined) {
    throw new UserError(
      "--new is not possible for a service of a Swarm, whose secrets only its own tasks get; leave it out.",
    );
  }
  const entry = readingEntryIn(Config.Entrypoint);
  const { Id: id } = (await engine({
    method: "POST",
    path: "/containers/create",
    body: {
      Image,
      ...(entry.length > 0 && { Entrypoint: entry }),
      Cmd: entry.length > 0 ? await programBehind(Image, command, Config.Env ?? []) : command,
      Env: Config.Env,
      User: Config.User,
      Tty: process.stdin.isTTY,
      OpenStdin: true,
      StdinOnce: true,
      HostConfig: {
        ...Object.fromEntries(shared.map((name) => [name, HostConfig[name]])),
        NetworkMode: Object.keys(NetworkSettings.Networks ?? {})[0],
        AutoRemove: true,
      },
    },
  })) as { readonly Id: string };
  const files = await getArchive(container, secretsFolder);
  if (files !== undefined) {
    // Small images do not have the folder above.
    const above = pack();
    above.entry({ name: dirname(secretsFolder).slice(1), type: "directory" });
    above.finalize();
    await putArchive(id, "/", await buffer(above));
    await putArchive(id, dirname(secretsFolder), files);
  }
  return id;
}
