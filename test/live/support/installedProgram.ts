/** A user's program, in which this package is installed as npm would install it. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { clientEngine } from "../../../lib/docker/engine.ts";
import { type CommandError, run, type RunOptions } from "../../../lib/system/run.ts";
import { projectLabel, stackLabel } from "../../../lib/naming/labels.ts";
import { npmCommand } from "../../../cli/setup/npm.mjs";
import { toolchain } from "../../../cli/setup/toolchain.ts";
import { docker } from "../../support/docker.ts";
import { removeRemainsIn } from "./project.ts";
import { madeOnce } from "./run/once.ts";

const usualTimeout = 240_000;

const [npm, ...npmOptions] = npmCommand();

/**
 * The path of the file that `npm pack` creates.
 *
 * @param source the package's folder.
 */
export async function pack(folder: string, source: string): Promise<string> {
  const args = ["pack", source, "--json", "--loglevel=error", `--pack-destination=${folder}`];
  const text = await run(npm, [...npmOptions, ...args], { timeout: usualTimeout });
  const [{ filename }] = JSON.parse(text.slice(text.indexOf("[\n"))) as [{ filename: string }];
  return join(folder, filename);
}

/** The path of this clone's package. A run packs it only once, since packing compiles into the clone. */
export async function packedPackage(): Promise<string> {
  const folder = await madeOnce("package", (folder) => pack(folder, "."));
  return join(folder, readdirSync(folder)[0]!);
}

/** Creates a git repository from the project's current files, and returns its URL. */
export async function repositoryIn(folder: string): Promise<string> {
  const git = (...args: string[]) =>
    run("git", [`--git-dir=${folder}/.git`, "--work-tree=.", ...args], { timeout: usualTimeout });
  await run("git", ["init", "--quiet", folder]);
  await git("add", "--all");
  const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
  await git(...author, "commit", "--quiet", "--message=Present files");
  return `git+file://${folder}`;
}

/** A program that exists during the tests of one file or block. */
export function programFor(name: string, timeout?: number): Program {
  const program = new Program(name, timeout);
  beforeAll(() => removeRemainsOfProject(name));
  afterAll(() => program.remove());
  return program;
}

/** A killed run leaves its clusters behind, and a program with a new state would refuse to touch them. */
async function removeRemainsOfProject(project: string): Promise<void> {
  const lines = async (...args: string[]) => (await docker(args)).split("\n").filter(Boolean);
  const ofProject = `--filter=label=${projectLabel}=${project}`;
  // A program's own containers have no labels, and would keep the network in use.
  for (const network of await lines("network", "ls", ofProject, "--format={{.Name}}")) {
    const containers = await lines("ps", "--all", "--quiet", `--filter=network=${network}`);
    if (containers.length > 0) await docker(["rm", "--force", ...containers]);
  }
  const stackFormat = `--format={{.Label "${stackLabel}"}}`;
  const stacks = [
    ...(await lines("network", "ls", ofProject, stackFormat)),
    ...(await lines("volume", "ls", ofProject, stackFormat)),
  ];
  for (const stack of new Set(stacks)) await removeRemainsIn(project, stack);
}

/** Runs a command in a folder. */
export async function runIn(
  folder: string,
  command: readonly string[],
  options: RunOptions,
): Promise<string> {
  // A program has no other way to say where a command runs.
  return await run("env", ["-C", folder, ...command], options).catch((error: unknown) => {
    // Pulumi says on standard output what went wrong.
    const { message, stdout } = error as CommandError;
    throw new Error(`${message}\n${stdout}`);
  });
}

export class Program {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "serf-package-")));
  readonly #name: string;
  readonly #timeout: number;
  #main = "index.ts";
  protected env: NodeJS.ProcessEnv = {};

  /**
   * @param name the project's name in Pulumi.
   * @param timeout milliseconds for each command.
   */
  constructor(name: string, timeout = usualTimeout) {
    this.#name = name;
    this.#timeout = timeout;
  }

  /** A colleague's copy of the same program, in another folder and with the same backend. */
  clone(): Program {
    const clone = new Program(this.#name);
    clone.env = this.env;
    const ofGit = ["Pulumi.yaml", "Pulumi.test.yaml", "package.json", "index.ts", "node_modules"];
    for (const name of ofGit) {
      cpSync(join(this.folder, name), join(clone.folder, name), { recursive: true });
    }
    return clone;
  }

  /** Lets Pulumi work in the folder, with a backend of its own. */
  async prepare(): Promise<void> {
    const { env } = await toolchain(clientEngine());
    this.env = { ...env, PULUMI_CONFIG_PASSPHRASE: "test" };
    delete this.env["PULUMI_CONFIG_PASSPHRASE_FILE"];
    this.env["PULUMI_BACKEND_URL"] = `file://${this.folder}/state`;
    mkdirSync(join(this.folder, "state"), { recursive: true });
  }

  /**
   * Installs the package from its file, and links what it depends on instead of downloading it.
   *
   * @param main the program's file.
   */
  async install(file: string, main = "index.ts"): Promise<void> {
    await this.prepare();
    this.#main = main;
    this.write("Pulumi.yaml", `name: ${this.#name}\nruntime: nodejs\n`);
    this.write("package.json", JSON.stringify({ main }));
    const own = join(this.folder, "node_modules", "serf-cluster");
    mkdirSync(own, { recursive: true });
    await run("tar", ["-xzf", file, "--strip-components=1", "-C", own]);
    const { dependencies } = JSON.parse(readFileSync(join(own, "package.json"), "utf8")) as {
      readonly dependencies: object;
    };
    for (const name of Object.keys(dependencies)) {
      const link = join(this.folder, "node_modules", name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(resolve("node_modules", name), link);
    }
  }

  /** Creates the program from one of the project's examples, with the package from its tarball. */
  async make(example: string, file: string): Promise<void> {
    await this.install(file);
    const options = ["--yes", "--force", "--generate-only", `--name=${this.#name}`];
    await this.pulumi("new", resolve("examples", example), ...options);
    await this.pulumi("stack", "init", "test");
  }

  async npm(...args: string[]): Promise<string> {
    return await this.run(npm, ...npmOptions, ...args);
  }

  /** Makes more commands available to the program. */
  addToPath(folder: string): void {
    this.env["PATH"] = `${folder}:${this.env["PATH"]!}`;
  }

  /** Writes the program itself. */
  declare(source: string): void {
    this.write(this.#main, source);
  }

  write(file: string, text: string): void {
    writeFileSync(join(this.folder, file), text);
  }

  /** Runs a command in the program's folder. */
  async run(command: string, ...args: string[]): Promise<string> {
    const options = { env: this.env, timeout: this.#timeout };
    return await runIn(this.folder, [command, ...args], options);
  }

  async pulumi(...args: string[]): Promise<string> {
    return await this.run("pulumi", ...args, "--non-interactive");
  }

  /** Runs one of the package's commands; npm would link the same file. */
  async command(...args: string[]): Promise<string> {
    return await this.run("node", "node_modules/serf-cluster/dist/cli/installed.js", ...args);
  }

  async outputs(): Promise<unknown> {
    return JSON.parse(await this.pulumi("stack", "output", "--json"));
  }

  /** The Docker objects of the program's clusters. */
  async remains(): Promise<string[]> {
    const lists = await Promise.all([
      docker(["ps", "--all", "--format", "{{.Names}}"]),
      docker(["network", "ls", "--format", "{{.Name}}"]),
      docker(["volume", "ls", "--format", "{{.Name}}"]),
      docker(["images", "--format", "{{.Repository}}"]),
    ]);
    return lists.flatMap((list) => list.split("\n").filter((item) => item.startsWith(this.#name)));
  }

  /** Expects that an `up` would change nothing, and that a `destroy` leaves nothing. */
  async takeDown(): Promise<void> {
    await this.pulumi("preview", "--expect-no-changes");
    await this.pulumi("destroy", "--yes", "--skip-preview");
    expect(await this.remains()).toEqual([]);
  }

  async remove(): Promise<void> {
    await this.pulumi("destroy", "--yes", "--skip-preview").catch(() => undefined);
    rmSync(this.folder, { recursive: true, force: true });
  }
}
