/** A machine that executes job steps: shell commands, and the actions that the workflows use. */
import { type ChildProcess, execFile } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { type Host, type ReadyStep, runnerTemp, type RunningJob } from "./runner.ts";
import type { StepResult } from "./runner.ts";

/** What commands get from GitHub. */
export interface Surroundings {
  /** The repository that is checked out. */
  readonly origin: string;
  readonly variables: () => Readonly<Record<string, string>>;
}

type JobName = Pick<RunningJob, "runId" | "name">;

/** The name of the home and the workspace that the self-hosted runner keeps. */
const selfHosted = "self-hosted";

const network = /^(https?_proxy|no_proxy|NODE_EXTRA_CA_CERTS|COREPACK_\w+)$/i;

function idOf({ runId, name }: JobName): string {
  return `${runId}-${name.replaceAll(/[^\w.-]+/g, "-")}`;
}

/**
 * Runs every `run:` step as it is written. Each job on a runner of GitHub has a new home and workspace, and those on the
 * self-hosted runner share theirs. The artifacts are kept by run.
 */
export class Machine {
  readonly folder = mkdtempSync(join(tmpdir(), "serf-runner-"));
  readonly #surroundings: Surroundings;
  #job: RunningJob | undefined;
  /** The process of the current step, for a test that cancels it. */
  step: ChildProcess | undefined;

  constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings;
  }

  readonly host: Host = async (step, job) => {
    if (job !== this.#job) this.#begin(job);
    if (step.run !== undefined) return await this.#shell(step, job);
    const action = basename(step.uses!.replace(/@.*/, ""));
    const actions: Readonly<Record<string, () => StepResult | Promise<StepResult>>> = {
      checkout: () => this.#checkOut(step, job),
      // The tests run with Node.js 24 already.
      "setup-node": () => ({ isDone: true }),
      "upload-artifact": () => this.#upload(step, job),
      "download-artifact": () => this.#download(step, job),
    };
    const carryOut = actions[action];
    // A cloud's login, which the backend here does not need.
    if (carryOut === undefined && "id-token" in job.rights) return { isDone: true };
    if (carryOut === undefined) throw new Error(`There is no action ${action} here.`);
    return await carryOut();
  };

  workspace(job: JobName & { readonly isSelfHosted?: boolean }): string {
    return this.#place("workspaces", job.isSelfHosted ? selfHosted : idOf(job));
  }

  artifact(runId: number, name: string, file: string): string {
    return join(this.#artifacts(runId), name, file);
  }

  /** The reviews that a job has shown. */
  summary(job: JobName): string {
    return readFileSync(this.#fileOf(job, "summary"), "utf8");
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  #place(...parts: string[]): string {
    const path = join(this.folder, ...parts);
    mkdirSync(path, { recursive: true });
    return path;
  }

  #fileOf(job: JobName, name: string): string {
    return join(this.#place("jobs", idOf(job)), name);
  }

  /** Cleans up after the previous job. */
  #begin(job: RunningJob): void {
    const previous = this.#job;
    this.#job = job;
    for (const name of ["path", "env"]) writeFileSync(this.#fileOf(job, name), "");
    if (previous === undefined) return;
    const packages = join(this.workspace(previous), "node_modules");
    for (const path of [packages, this.#beside(runnerTemp, previous)])
      rmSync(path, { recursive: true, force: true });
  }

  /** A value with the job's own folder beside its checkout. */
  #beside(value: string, job: RunningJob): string {
    return value.replaceAll(runnerTemp, this.#place("jobs", idOf(job), "temp"));
  }

  #artifacts(runId: number): string {
    return this.#place("artifacts", String(runId));
  }

  async #shell({ run = "", env, ...step }: ReadyStep, job: RunningJob): Promise<StepResult> {
    const folder = join(this.workspace(job), step["working-directory"] ?? ".");
    const script = join(this.folder, "script");
    const outputs = join(this.folder, "outputs");
    const event = join(this.folder, "event.json");
    writeFileSync(event, JSON.stringify(job.trigger.event));
    writeFileSync(script, run);
    writeFileSync(outputs, "");
    const user = this.user(job.isSelfHosted ? selfHosted : idOf(job));
    const added = readFileSync(this.#fileOf(job, "path"), "utf8").split("\n").filter(Boolean);
    const variables = {
      ...user,
      ...readPairs(this.#fileOf(job, "env")),
      PATH: [...added.reverse(), user["PATH"]].join(":"),
      CI: "true",
      RUNNER_ENVIRONMENT: job.isSelfHosted ? "self-hosted" : "github-hosted",
      RUNNER_TEMP: this.#beside(runnerTemp, job),
      GITHUB_PATH: this.#fileOf(job, "path"),
      GITHUB_ENV: this.#fileOf(job, "env"),
      GITHUB_ACTOR: job.trigger.actor ?? "anna",
      GITHUB_RUN_ID: String(job.runId),
      GITHUB_SHA: job.trigger.sha,
      GITHUB_EVENT_NAME: job.trigger.name,
      GITHUB_EVENT_PATH: event,
      ...this.#surroundings.variables(),
      GITHUB_OUTPUT: outputs,
      GITHUB_STEP_SUMMARY: this.#fileOf(job, "summary"),
      ...Object.fromEntries(
        Object.entries(env).map(([name, value]) => [name, this.#beside(value, job)]),
      ),
    };
    const started = (child: ChildProcess) => (this.step = child);
    const { code, output } = await execute("bash", ["-e", script], folder, variables, started);
    return { isDone: code === 0, outputs: readPairs(outputs), log: `$ ${run}\n${output}` };
  }

  /** The environment of a user on the test machine, with the tools that are already installed. */
  user(home: string): Record<string, string> {
    return {
      PATH: process.env["PATH"]!,
      HOME: this.#place("homes", home),
      XDG_CACHE_HOME: process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"),
      // How npm reaches its registry here, and what it has downloaded.
      npm_config_userconfig: process.env["npm_config_userconfig"] ?? join(homedir(), ".npmrc"),
      npm_config_cache: process.env["npm_config_cache"] ?? join(homedir(), ".npm"),
      COREPACK_HOME: this.#place("corepack"),
      npm_config_prefer_offline: "true",
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => network.test(name))),
    };
  }

  async #checkOut({ with: inputs }: ReadyStep, job: RunningJob): Promise<StepResult> {
    const workspace = this.workspace(job);
    const git = async (...args: string[]) => {
      const { code, output } = await execute("git", args, workspace, process.env);
      if (code !== 0) throw new Error(`git ${args.join(" ")}: ${output}`);
    };
    if (!existsSync(join(workspace, ".git"))) {
      await git("init", "--quiet");
      await git("remote", "add", "origin", `file://${this.#surroundings.origin}`);
    }
    const depth = Number(inputs["fetch-depth"] ?? 1);
    const ref = inputs["ref"] ?? job.trigger.sha;
    // As the action does in a workspace that an earlier job has left shallow.
    const whole = existsSync(join(workspace, ".git", "shallow")) ? ["--unshallow"] : [];
    await git("fetch", "--quiet", ...(depth === 0 ? whole : [`--depth=${depth}`]), "origin", ref);
    if (inputs["clean"] !== "false") await git("clean", "-ffdx", "--quiet");
    await git("checkout", "--quiet", "--force", "--detach", "FETCH_HEAD");
    return { isDone: true };
  }

  #upload({ with: inputs }: ReadyStep, job: RunningJob): StepResult {
    const files = this.#beside(inputs["path"]!, job).trim().split("\n");
    const found = files.map((file) => resolve(this.workspace(job), file)).filter(existsSync);
    for (const file of found)
      cpSync(file, this.artifact(job.runId, inputs["name"]!, basename(file)));
    return { isDone: found.length > 0 || inputs["if-no-files-found"] !== "error" };
  }

  #download({ with: inputs }: ReadyStep, job: RunningJob): StepResult {
    const artifacts = this.#artifacts(Number(inputs["run-id"] ?? job.runId));
    const { name, pattern = "" } = inputs;
    const isWanted = (one: string) =>
      name === undefined ? one.startsWith(pattern.replace("*", "")) : one === name;
    const found = readdirSync(artifacts).filter(isWanted);
    const to = resolve(this.workspace(job), this.#beside(inputs["path"] ?? ".", job));
    for (const item of found) cpSync(join(artifacts, item), to, { recursive: true });
    return {
      isDone: found.length > 0 || name === undefined,
      log: `Downloaded ${found.length} of ${name ?? pattern}`,
    };
  }
}

function readPairs(file: string): Record<string, string> {
  const pairs = readFileSync(file, "utf8").matchAll(/^([^=\n]*)=(.*)$/gm);
  return Object.fromEntries([...pairs].map(([, name, value]) => [name!, value!] as const));
}

/** Runs a program; its output is all that it has printed. */
export function execute(
  file: string,
  args: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv,
  started?: (child: ChildProcess) => void,
): Promise<{ readonly code: number; readonly output: string }> {
  return new Promise((done) => {
    const child = execFile(
      file,
      [...args],
      { cwd, env, timeout: 580_000, maxBuffer: 2 ** 26 },
      (error, stdout, stderr) =>
        done({ code: error === null ? 0 : Number(error.code ?? 1), output: stdout + stderr }),
    );
    started?.(child);
  });
}
