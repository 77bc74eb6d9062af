/** A folder from which a user deploys a stack with plain Pulumi, in one of the modes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import type { Engines } from "../../../../lib/docker/engine.ts";
import { type Config, removeRemainsOn, type Result } from "../../support/project.ts";
import { files, type Place, secretValues, stackName } from "../baseStack.ts";

export interface Setup {
  readonly place: Place;
  readonly dir: string;
  readonly env: NodeJS.ProcessEnv;
  /** The folder of Pulumi's backend. */
  readonly stateDir: string;
  readonly engines: Engines;
  /** The label `serf.project`. */
  readonly project: string;
  /** The label `serf.stack` of the cluster that changes, and then those of its neighbours. */
  readonly clusters: readonly [string, ...string[]];
  /** The command line of one of our commands for a cluster. */
  commandLine(name: string, cluster: string): string[];
  /** Writes the program, and returns the stack's configuration. */
  declare(settings: Config, encrypted: Readonly<Record<string, unknown>>): Config;
}

const stackFile = `Pulumi.${stackName}.yaml`;

export class Deployment {
  readonly setup: Setup;
  /** Every command and its output. */
  readonly logFile: string;
  #outputs: string[] = [];
  #salt = "";
  #encrypted: Readonly<Record<string, unknown>> = {};

  constructor(setup: Setup) {
    this.setup = setup;
    this.logFile = `.vitest/transitions/${setup.place.mode}.log`;
    mkdirSync(dirname(this.logFile), { recursive: true });
    writeFileSync(this.logFile, "");
    cpSync(files, this.path(files), { recursive: true });
  }

  path(file: string): string {
    return join(this.setup.dir, file);
  }

  log(text: string): void {
    appendFileSync(this.logFile, `${text}\n`);
  }

  /** Creates the stack in Pulumi, and encrypts the secrets once. */
  async open(): Promise<void> {
    await this.succeed("stack", "init");
    const pairs = Object.entries(secretValues).map(
      ([name, text]) => `--secret=test:${name}=${text}`,
    );
    await this.succeed("config", "set-all", ...pairs);
    const file = parse(readFileSync(this.path(stackFile), "utf8")) as {
      encryptionsalt: string;
      config: Config;
    };
    this.#salt = file.encryptionsalt;
    this.#encrypted = file.config;
    await this.removeObjects();
  }

  declare(settings: Config): void {
    const config = this.setup.declare(settings, this.#encrypted);
    const file = { encryptionsalt: this.#salt, config };
    writeFileSync(this.path(stackFile), stringify(file, { aliasDuplicateObjects: false }));
  }

  /** Leaves an empty state and empty engines, whatever has happened before. */
  async clear(): Promise<void> {
    await this.removeObjects();
    rmSync(this.path(`.serf/host/${stackName}`), { recursive: true, force: true });
    await this.succeed("stack", "rm", "--yes", "--force", "--preserve-config");
    await this.succeed("stack", "init");
  }

  async removeObjects(): Promise<void> {
    const { engines, project, clusters } = this.setup;
    await Promise.all(clusters.map((cluster) => removeRemainsOn(engines, project, cluster)));
  }

  startPulumi(...args: readonly string[]) {
    return this.#start(["pulumi", ...args, `--stack=${stackName}`, "--non-interactive"]);
  }

  pulumi(...args: readonly string[]): Promise<Result> {
    return this.startPulumi(...args).ended;
  }

  async succeed(...args: readonly string[]): Promise<void> {
    const { code, output } = await this.pulumi(...args);
    if (code !== 0) throw new Error(`pulumi ${args[0]!} exited with ${code}:\n${output}`);
  }

  /** Runs one of our commands. */
  command(name: string, args: readonly string[] = [], cluster = this.setup.clusters[0]) {
    return this.#start([...this.setup.commandLine(name, cluster), ...args]).ended;
  }

  /** What the commands have printed since the last call. */
  takeOutputs(): string[] {
    return this.#outputs.splice(0);
  }

  /** The command has a process group of its own, as in a terminal. */
  #start([file, ...args]: readonly string[]) {
    const cwd = this.setup.dir;
    const { env } = this.setup;
    const child = spawn(file!, args, {
      cwd,
      env,
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const began = Date.now();
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text: Buffer) => (output += text.toString()));
    const ended = once(child, "close").then(([status]): Result => {
      const code = (status as number | null) ?? 137;
      const seconds = Math.round((Date.now() - began) / 1000);
      this.#outputs.push(output);
      this.log(`$ ${[file, ...args].join(" ")}\n${output}[exit ${code} after ${seconds} s]`);
      return { code, output };
    });
    return { child, ended, output: () => output };
  }
}
