import { execFile, type ExecFileException } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { constants, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { clientEngine, type Engines } from "../../../lib/docker/engine.ts";
import { parseMembers } from "./serfMembers.ts";
import { terminateAgent } from "../../../lib/serf/process.ts";
import { runningAgents } from "../../../lib/serf/stackAgent.ts";
import { labelsOf, stateLabel } from "../../../lib/naming/labels.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { namesOf } from "../../../lib/naming/names.ts";
import { run } from "../../../lib/system/run.ts";
import {
  removeObjects,
  readObjects,
  statesOfObjects,
} from "../../../lib/cluster/observe/leftovers.ts";
import { recordLastUse } from "../../../lib/cluster/data/lastUse.ts";
import { lockData } from "../../../lib/cluster/data/dataLock.ts";
import { claimantOf } from "../../../lib/cluster/neighbourTable/demand.ts";
import { releaseEntries } from "../../../lib/cluster/neighbourTable/limits.ts";
import { removeKeptTags } from "../../../lib/docker/images/keptTags.ts";
import { findPinnedImages } from "../../../lib/docker/images/pinned.ts";
import { findContainers } from "../../../lib/docker/inventory.ts";
import { removeIfExists } from "../../../lib/docker/requests.ts";
import type { SimulatedHost } from "./hosts/host.ts";

/** The output and exit code of a command. */
export interface Result {
  /** As in shells, greater than 128 if a signal terminated the command. */
  readonly code: number;
  readonly output: string;
}

/** The configuration of a stack. A subnet and ports are chosen if it has none. */
export type Config = Readonly<Record<string, unknown>>;

/** The file of a stack. */
export function configText(config: Config): string {
  const lines = Object.entries(config).map(
    ([key, value]) => `  serf:${key}: ${JSON.stringify(value)}\n`,
  );
  return `config:\n${lines.join("")}`;
}

/** The parts of a clone that its commands need. */
const folders = ["cli", "components", "docker", "examples", "lib", "policy", "programs"];

/** A copy of the project with its own state, whose commands are run as a user runs them. */
export class Project {
  dir: string;
  /** The environment of a user. */
  variables: Readonly<Record<string, string>> = {};
  /** Whether its commands have process groups of their own. */
  hasGroups = false;
  /** The simulated host on which its commands run. Default: this machine. */
  host: SimulatedHost | undefined;
  readonly #stacks = new Set<string>();
  readonly #timeout: number;

  /** @param timeout milliseconds for each command. */
  constructor(timeout = 280_000) {
    this.#timeout = timeout;
    this.dir = realpathSync(mkdtempSync(join(tmpdir(), "serf-e2e-")));
    this.copyCode();
  }

  /** Copies the current code into the clone, which has none. */
  copyCode(): void {
    const root = resolve(import.meta.dirname, "../../..");
    for (const name of folders) {
      cpSync(join(root, name), join(this.dir, name), { recursive: true });
    }
    for (const name of ["package.json", "package-lock.json", "Pulumi.yaml"]) {
      cpSync(join(root, name), join(this.dir, name));
    }
    // Not the real index.ts, which a user may have edited.
    const program = readFileSync(join(root, "test/support/program.ts"), "utf8");
    this.write("index.ts", program.replaceAll('from "../../', 'from "./'));
    symlinkSync(join(root, "node_modules"), join(this.dir, "node_modules"));
  }

  path(...parts: string[]): string {
    return join(this.dir, ...parts);
  }

  /**
   * The variables with which all copies share compiled code, through their link to `node_modules`. A stack trace may
   * then have the path of another copy.
   */
  get compileCache(): NodeJS.ProcessEnv {
    const folder = this.path("node_modules", ".cache", "copies");
    return { NODE_COMPILE_CACHE: folder, NODE_COMPILE_CACHE_PORTABLE: "1" };
  }

  /** Moves the clone. */
  moveTo(dir: string): void {
    renameSync(this.dir, dir);
    this.dir = dir;
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  /**
   * Writes the build context of an image.
   *
   * @param steps the steps of its Dockerfile, after those that name the base image.
   * @param files file contents by name.
   */
  writeImage(
    folder: string,
    steps: readonly string[],
    files: Readonly<Record<string, string>> = {},
  ): void {
    mkdirSync(this.path(folder), { recursive: true });
    const base = ["ARG RUNTIME_IMAGE=busybox:1.37", "FROM ${RUNTIME_IMAGE}"];
    this.write(`${folder}/Dockerfile`, [...base, ...steps].join("\n"));
    for (const [name, text] of Object.entries(files)) this.write(`${folder}/${name}`, text);
  }

  configure(stack: string, config: Config): void {
    this.#stacks.add(stack);
    this.write(`Pulumi.${stack}.yaml`, configText(config));
  }

  /** What the npm scripts run. A checkout of a released version has it in another folder. */
  #runner(): string {
    const runner = this.path("cli/setup/run.mjs");
    return existsSync(runner) ? runner : this.path("setup/run.mjs");
  }

  /** Runs `npm run NAME -- ARGS` without npm's own output. */
  run(name: string, ...args: string[]): Promise<Result> {
    return this.start(name, ...args).ended;
  }

  /** Like {@link run}, but returns immediately. The result fails if the command times out. */
  start(name: string, ...args: string[]) {
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([key]) => !key.startsWith("PULUMI_")),
    );
    const program = [process.execPath, this.#runner(), `cli/${name}.ts`, ...args];
    const [file, ...rest] = [
      ...(this.host?.commandIn(this.dir) ?? []),
      ...(this.hasGroups ? ["setsid"] : []),
      ...program,
    ];
    // npm's INIT_CWD is where relative file names start. The inherited one is the clone that runs the tests.
    Object.assign(env, { INIT_CWD: this.dir }, this.compileCache, this.variables);
    const options = { cwd: this.dir, env, timeout: this.#timeout, maxBuffer: 2 ** 26 };
    const began = performance.now();
    const { promise: ended, resolve, reject } = Promise.withResolvers<Result>();
    const child = execFile(file!, rest, options, (error, stdout, stderr) => {
      const output = stdout + stderr;
      if (error?.killed && performance.now() - began >= this.#timeout) {
        const command = [name, ...args].join(" ");
        reject(new Error(`${command} has not ended within ${this.#timeout / 1000} s:\n${output}`));
      }
      resolve({ code: error === null ? 0 : codeOf(error), output });
    });
    return { child, ended };
  }

  /** Runs a command that must succeed, and returns its output. */
  async succeed(name: string, ...args: string[]): Promise<string> {
    return await this.exit(0, name, ...args);
  }

  /** Runs a command that must succeed with `--json`, and parses its standard output. */
  async json<T>(name: string, ...args: string[]): Promise<T> {
    return JSON.parse(await this.standardOutput(name, "--json", ...args)) as T;
  }

  /** Like {@link succeed}, but without the notes on standard error. */
  async standardOutput(name: string, ...args: string[]): Promise<string> {
    const { child, ended } = this.start(name, ...args);
    let printed = "";
    child.stdout!.on("data", (text: string) => (printed += text));
    const { code, output } = await ended;
    if (code !== 0) throw new Error(`${name} ${args.join(" ")} exited with ${code}:\n${output}`);
    return printed;
  }

  /** Runs a command that must exit with this code, and returns its output. */
  async exit(wanted: number, name: string, ...args: string[]): Promise<string> {
    const { code, output } = await this.run(name, ...args);
    if (code !== wanted) {
      throw new Error(`${name} ${args.join(" ")} exited with ${code}:\n${output}`);
    }
    return output;
  }

  /**
   * Runs a command that must not succeed, and returns its output. A crash does not succeed either, so the caller looks for
   * the reason in it.
   */
  async refuse(name: string, ...args: string[]): Promise<string> {
    const { code, output } = await this.run(name, ...args);
    // 255 is no signal's number: some versions of Pulumi exit with it.
    if (code === 0 || (code > 128 && code !== 255)) {
      throw new Error(`${name} ${args.join(" ")} exited with ${code}:\n${output}`);
    }
    return output;
  }

  /** Expects that an `up` would change nothing. */
  async expectNoChange(stack: string): Promise<void> {
    await this.succeed("pulumi", "preview", "--expect-no-changes", "--stack", stack);
  }

  /**
   * Removes the copy, and everything that its stacks have on this machine's engine, even retained data. It does not start
   * Pulumi, so a test of `stop` must run that command itself.
   */
  async remove(): Promise<void> {
    await removeRemains(...this.#stacks);
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** The process ID of the host agent. */
  hostAgentPid(stack: string): number | undefined {
    const file = this.path(".serf", "host", stack, "process.json");
    if (!existsSync(file)) return undefined;
    return (JSON.parse(readFileSync(file, "utf8")) as { pid: number }).pid;
  }

  /** The members as the host agent sees them. */
  async membersOnHost(stack: string, rpcPort: number): Promise<Member[]> {
    const serf = this.path(".serf", "host", stack, "serf");
    const args = ["members", "-format=json", `-rpc-addr=127.0.0.1:${rpcPort}`];
    return parseMembers(await run(serf, args));
  }
}

function codeOf({ code, signal }: ExecFileException): number {
  return signal ? 128 + constants.signals[signal] : Number(code ?? 1);
}

/** Removes what is left of stacks, whichever state it belongs to. Only tests use stacks of these names. */
export async function removeRemains(...stacks: readonly string[]): Promise<void> {
  for (const stack of stacks) await removeRemainsIn("serf", stack);
}

/** The same for a stack or a cluster of any Pulumi project. */
export async function removeRemainsIn(project: string, stack: string): Promise<void> {
  await removeRemainsOn([clientEngine()], project, stack);
}

/** The same on any engines. */
export async function removeRemainsOn(
  engines: Engines,
  project: string,
  stack: string,
): Promise<void> {
  const labels = labelsOf(project, stack);
  await (await lockData({ engines, labels, onWait: () => undefined }, "destroy")).release();
  const objects = await readObjects(labels, engines);
  // What a killed restore leaves.
  for (const engine of engines) {
    for (const outcome of ["old", "new"]) {
      const journal = `${namesOf(project, stack).prefix}.restore-${outcome}`;
      for (const { id } of await findContainers(engine, { volume: [journal] }))
        await removeIfExists(engine, `/containers/${id}`);
      await removeIfExists(engine, `/volumes/${journal}`);
    }
  }
  const isLocal = engines[0].name === undefined;
  const agents = isLocal ? runningAgents(namesOf(project, stack).host) : [];
  await Promise.all(agents.map((agent) => terminateAgent(agent)));
  await removeObjects(labels, objects);
  for (const engine of engines) {
    await recordLastUse(engine, labels);
    for (const { identity } of statesOfObjects(objects)) {
      const ofState = { ...labels, ...(identity !== undefined && { [stateLabel]: identity }) };
      await removeKeptTags(engine, ofState);
      if (isLocal) await releaseEntries(engine, claimantOf(ofState));
    }
    for (const name of (await findPinnedImages(engine, labels)).flat())
      await removeIfExists(engine, `/images/${name}`);
  }
}
