import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { chmodSync, cpSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect } from "vitest";
import { clientEngine } from "../../../lib/docker/engine.ts";
import {
  configFile,
  configFolder,
  groupConfig,
  keyringPath,
  tokenPath,
} from "../../../lib/serf/config.ts";
import { defaultSerfVersion, serfChecksums } from "../../../lib/serf/image.ts";
import { keyringFile } from "../../../lib/serf/keyring.ts";
import type { AgentStart } from "../../../lib/serf/start.ts";
import { describeContainer } from "../../../lib/cluster/containers/description.ts";
import { buildImage } from "../../../lib/docker/images/build.ts";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { docker } from "../../support/docker.ts";
import { temporaryFolder } from "./stack.ts";

/** The command of a container whose agent reads a group's configuration. */
export function agentCommand(agent: AgentStart & { readonly group: string }): string[] {
  const place = { image: "", network: "", volumes: { config: "", data: "" } };
  return describeContainer({ ...agent, ...place, limits: { memory: 0, cpus: 0 } }).command;
}

/** Containers of the project's image on a separate network, without Pulumi, during the tests of one file. */
export class Agents {
  protected readonly name: string;
  protected readonly subnet: string;
  protected readonly dir: string;
  readonly #key = randomBytes(32).toString("base64");

  /**
   * @param name the name of the image and the network, and the prefix of the containers' names.
   * @param subnet the first three bytes of a /24, for example `172.31.5`.
   */
  constructor(name: string, subnet: string) {
    this.name = name;
    this.subnet = subnet;
    this.dir = temporaryFolder();
    afterAll(() => this.remove());
  }

  /** @param handlers additional scripts for the image, by name; the first line may be left out. */
  async build(handlers: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.remove();
    const context = join(this.dir, "docker");
    cpSync(resolve(import.meta.dirname, "../../../docker"), context, { recursive: true });
    for (const [name, script] of Object.entries(handlers)) {
      const text = script.startsWith("#!") ? script : `#!/bin/sh\n${script}\n`;
      writeFileSync(join(context, "handlers", name), text);
      // Not readable by others, as in a clone made with a strict umask.
      chmodSync(join(context, "handlers", name), 0o700);
    }
    const { env } = await toolchain(clientEngine());
    const args = {
      SERF_VERSION: defaultSerfVersion,
      SERF_SUM: serfChecksums[defaultSerfVersion],
      BUILDER_IMAGE: env["SERF_BUILDER_IMAGE"],
      RUNTIME_IMAGE: env["SERF_RUNTIME_IMAGE"],
    };
    await this.buildImage(this.name, context, args);
    await docker(["network", "create", "--subnet", `${this.subnet}.0/24`, this.name]);
  }

  /**
   * Builds as the project does, with BuildKit. The legacy builder caches in intermediate images, so it fails if another
   * test file removes its own image, and with it a shared parent, during the build.
   *
   * @param args for the build; those that are undefined are left out.
   */
  protected async buildImage(
    image: string,
    context: string,
    args: Readonly<Record<string, string | undefined>>,
  ): Promise<void> {
    const defined = Object.entries(args).filter(([, value]) => value !== undefined);
    const buildArgs = Object.fromEntries(defined) as Record<string, string>;
    await buildImage(clientEngine(), { image, context, buildArgs, labels: {} });
  }

  /**
   * Starts a container with an agent that joins the one at .2.
   *
   * @param member the member's name.
   * @param host the last byte of its address.
   */
  async start(
    member: string,
    host: number,
    eventHandlers: readonly string[],
    tags: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const container = `${this.name}-${member}`;
    const address = `${this.subnet}.${host}`;
    const file = join(this.dir, configFile(member));
    const reloadable = { tags, eventHandlers, join: [`${this.subnet}.2`] };
    writeFileSync(file, groupConfig(reloadable, "token"));
    chmodSync(file, 0o444);
    const where = ["--name", container, "--network", this.name, "--ip", address];
    const command = agentCommand({ name: member, address, group: member });
    await docker(["create", ...where, "--memory", "256m", this.name, ...command]);
    await docker(["cp", file, `${container}:${configFolder}/${configFile(member)}`]);
    const keyring = join(this.dir, "keyring");
    writeFileSync(keyring, keyringFile([this.#key]));
    const token = join(this.dir, "token");
    writeFileSync(token, "token");
    for (const [from, to] of [
      [keyring, keyringPath],
      [token, tokenPath],
    ] as const) {
      chmodSync(from, 0o444);
      await docker(["cp", from, `${container}:${to}`]);
    }
    await docker(["start", container]);
    return container;
  }

  /** Runs a program in a container of the image without an agent. */
  async runAlone(entrypoint: string, args: readonly string[], mounts: readonly string[] = []) {
    const volumes = mounts.flatMap((mount) => ["--volume", mount]);
    const run = ["run", "--rm", ...volumes, "--entrypoint", entrypoint];
    return await docker([...run, this.name, ...args]);
  }

  async remove(): Promise<void> {
    const named = ["--filter", `name=^/${this.name}-`, "--format", "{{.Names}}"];
    const containers = (await docker(["ps", "--all", ...named])).split("\n").filter(Boolean);
    // If many exit at once, Docker before 28 may miscount the network's endpoints, and then refuses to remove it.
    for (const container of containers) await docker(["rm", "--force", container]);
    const networks = await docker(["network", "ls", "--quiet", "--filter", `name=^${this.name}$`]);
    if (networks !== "") await docker(["network", "rm", this.name]);
    const images = await docker(["image", "ls", "--quiet", this.name]);
    if (images !== "") await docker(["image", "rm", this.name]);
  }
}

/** A container's complete log, from both streams. */
export async function logsOf(container: string): Promise<string> {
  const { stdout, stderr } = await promisify(execFile)("docker", ["logs", container]);
  return stdout + stderr;
}

/** The responses to a query within 5 seconds, by member. */
export async function answers(
  container: string,
  query: string,
  payload: string[] = [],
): Promise<Record<string, string>> {
  const ask = ["serf", "query", "-format=json", "-timeout=5s", query, ...payload];
  const { Responses } = JSON.parse(await docker(["exec", container, ...ask], 20_000)) as {
    Responses: Record<string, string> | null;
  };
  return Responses ?? {};
}

/** Suspends or resumes the agent in a container that has a shell. */
export async function signalAgent(container: string, signal: "STOP" | "CONT"): Promise<void> {
  await docker(["exec", container, "sh", "-c", `kill -${signal} $(pidof serf)`]);
}

/** The processes that forward RPC in a container. */
export async function tunnelsIn(container: string): Promise<string[]> {
  const list = await docker(["exec", container, "ps", "-o", "args"]);
  return list.split("\n").filter((line) => line.includes("serf-member rpc"));
}

export async function expectNoTunnels(containers: readonly string[]): Promise<void> {
  for (const container of containers) {
    await expect.poll(() => tunnelsIn(container), { timeout: 30_000 }).toEqual([]);
  }
}
