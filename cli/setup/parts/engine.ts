import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { answerTimeOf, type Engine, pingEngine } from "../../../lib/docker/engine.ts";
import { defaultHost } from "../../../lib/docker/host.ts";
import { refuseUnsupported, refusePodmanClient } from "../../../lib/docker/unsupported.ts";
import { UserError } from "../../../lib/system/errors.ts";
import { poll } from "../../../lib/system/poll.ts";
import { run } from "../../../lib/system/run.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { hasPackage, installPackages, whyPackagesUnavailable } from "../tools/debian.ts";
import { during } from "../tools/progress.ts";
import type { Part, Provider } from "./part.ts";
import { removeStalePidFiles } from "./pidFiles.ts";

const documentation = "https://docs.docker.com/engine/install";
const engineLog = "/var/log/dockerd.log";

const noClient = "A Docker engine answers, but its client, the program docker, is not installed";

const isDenied = (message: string) => message.includes("EACCES");
const accessAdvice = "Run as a member of the group docker.";

/** A running Docker engine: the user's, or Debian's package where it can be installed and started. */
export function engineProvider(engine: Engine): Provider {
  return {
    find: async () => {
      const part = await findRunningEngine(engine, "already running");
      // Debian's docker.io would replace Podman's client.
      await (part === undefined ? refusePodmanClient() : refuseUnsupported(engine));
      return part;
    },
    provide: () => provideEngine(engine),
    missing: () => `No Docker engine answers. Start one, or install it as ${documentation} says.`,
  };
}

/** The Docker CLI builds the images and copies the host agent out of an image. */
export const clientProvider: Provider = {
  find: () => Promise.resolve(isOnPath("docker") ? { tools: [] } : undefined),
  provide: provideClient,
  missing: () => `${noClient}. Install it as ${documentation} says.`,
};

/** @throws UserError if the user has selected a non-default Docker engine that does not respond. */
async function findRunningEngine(engine: Engine, source: string): Promise<Part | undefined> {
  const name = "Docker engine";
  const { host } = engine.address;
  const choice = engine.source ?? "";
  if (host === defaultHost) {
    const version = await localVersion(engine).catch(() => undefined);
    return version === undefined ? undefined : { tools: [{ name, version, source }] };
  }
  const version = await pingEngine(engine, answerTimeOf(engine, 6000)).catch((error: unknown) => {
    const { message } = error as Error;
    const advice = isDenied(message) ? accessAdvice : "Start that engine, or choose another.";
    throw new UserError(
      `${choice} is ${host}, but no Docker engine answers there: ${message}. ${advice}`,
    );
  });
  return { tools: [{ name, version, source: `${choice}, ${host}` }] };
}

const localVersion = (engine: Engine) => pingEngine(engine, answerTimeOf(engine));

async function provideEngine(engine: Engine): Promise<Part> {
  const reason = await whyNotInstallable(engine);
  if (reason !== undefined) {
    throw new UserError(`No Docker engine answers, and ${reason} See ${documentation}`);
  }
  const wasInstalled = existsSync("/usr/bin/dockerd") || existsSync("/usr/sbin/dockerd");
  if (!wasInstalled) {
    await installPackages("the Docker engine", "docker.io", "iptables", "iproute2");
    await installBuildx();
  }
  if (!isOnPath("docker")) await provideClient();
  await during("starting the Docker engine", () => startEngine(engine));
  const part = await findRunningEngine(
    engine,
    wasInstalled ? "started" : "Debian's package docker.io",
  );
  if (part === undefined) throw new UserError(`The Docker engine exited; see ${engineLog}.`);
  return part;
}

async function provideClient(): Promise<Part> {
  const reason = whyPackagesUnavailable();
  if (reason !== undefined) {
    throw new UserError(`${noClient}, and installing it ${reason}. See ${documentation}`);
  }
  // Debian 13 ships the CLI in a separate package.
  for (const name of ["docker.io", "docker-cli"]) {
    if (!isOnPath("docker")) await installPackages("the docker client", name);
  }
  await installBuildx();
  return { tools: [] };
}

/** Docker CLI 23 and newer needs buildx for BuildKit. Debian 12 has neither such a CLI nor the package. */
async function installBuildx(): Promise<void> {
  if (await hasPackage("docker-buildx")) await installPackages("buildx", "docker-buildx");
}

/** Why the engine cannot be installed and started here, as the second half of a sentence. */
async function whyNotInstallable(engine: Engine): Promise<string | undefined> {
  if (engine.source !== undefined)
    return `${engine.source} is ${engine.address.host}. Start that engine, or choose none.`;
  const versionOrError = await localVersion(engine).catch(
    (error: unknown) => (error as Error).message,
  );
  if (isDenied(versionOrError)) return `this user has no access to it. ${accessAdvice}`;
  const packagesProblem = whyPackagesUnavailable();
  return packagesProblem && `installing or starting one ${packagesProblem}.`;
}

/** Starts the local Docker engine unless it is running: through systemd if present, else with `command`. */
export async function startEngine(
  engine: Engine,
  command: readonly string[] = ["dockerd"],
): Promise<void> {
  const hasSystemd = existsSync("/run/systemd/system");
  if (hasSystemd) await run("systemctl", ["start", "docker"], { timeout: 60_000 });
  let daemon: ChildProcess | undefined;
  const startDaemon = () => {
    // An engine that is still stopping has its files locked, so a new one exits at once: try again.
    if (hasSystemd || daemon?.exitCode === null) return;
    removeStalePidFiles();
    const log = openSync(engineLog, "a");
    const [file, ...args] = command;
    daemon = spawn(file!, args, { detached: true, stdio: ["ignore", log, log] });
    daemon.on("error", () => undefined).unref();
    closeSync(log);
  };
  const version = await poll(() => localVersion(engine).catch(() => ""), {
    until: Boolean,
    timeout: 60_000,
    interval: 200,
    between: startDaemon,
  });
  if (version !== "") return;
  const log = hasSystemd ? "`journalctl --unit docker`" : engineLog;
  throw new UserError(`The Docker engine did not start within 60 s; see ${log}.`);
}
