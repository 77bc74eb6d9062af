/** A reporter for vitest. It ends a run with the commit, the machine, and every file that has not fully passed. */
import { execFileSync } from "node:child_process";
import { availableParallelism, cpus } from "node:os";
import { relative } from "node:path";
import type { Reporter, TestModule, Vitest } from "vitest/node";

/** What became of a test file. */
interface FileResult {
  /** With its project, since the soak runs some files again. */
  readonly name: string;
  readonly outcome: "passed" | "failed" | "skipped" | "not run";
  /** Which tests have failed, or why some were skipped. */
  readonly details: readonly string[];
}

export default class Summary implements Reporter {
  readonly #start = Date.now();
  /** Read before the tests, since the work tree may change while they run. */
  readonly #commit = describeCommit();
  #vitest!: Vitest;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  async onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[]): Promise<void> {
    const { shard, mergeReports } = this.#vitest.config;
    const results = modules.map(resultOf);
    if (mergeReports) results.push(...(await this.#missingFrom(results)));
    // Shards that were merged must together be the whole.
    if (results.some(({ outcome }) => outcome === "not run")) process.exitCode = 1;
    const minutes = ((Date.now() - this.#start) / 60_000).toFixed(1);
    const machine = `${availableParallelism()} cores of ${cpus()[0]?.model ?? "an unknown CPU"}`;
    const part = shard === undefined ? "" : `, shard ${shard.index} of ${shard.count}`;
    const run = mergeReports ? "merged from shards" : `${minutes} min on ${machine}${part}`;
    this.#vitest.logger.log(summarize(`Tests of ${this.#commit}, ${run}`, results, errors.length));
  }

  async #missingFrom(results: readonly FileResult[]): Promise<FileResult[]> {
    const found = new Set(results.map(({ name }) => name));
    return (await this.#vitest.globTestSpecifications())
      .map(nameOf)
      .filter((name) => !found.has(name))
      .map((name) => ({ name, outcome: "not run", details: [] }));
  }
}

/** @param errorCount the number of errors outside any test, such as unhandled rejections. */
function summarize(title: string, results: readonly FileResult[], errorCount: number): string {
  const outcomes = ["passed", "failed", "skipped", "not run"] as const;
  const withOutcome = (wanted: string) => results.filter(({ outcome }) => outcome === wanted);
  const listed = outcomes.slice(1).flatMap(withOutcome);
  return [
    `${title}:`,
    ...listed.flatMap(({ name, outcome, details }) => [
      `  ${outcome}: ${name}`,
      ...details.map((detail) => `    ${detail}`),
    ]),
    ...(errorCount > 0 ? [`  errors outside the tests: ${errorCount}`] : []),
    `Files: ${outcomes.map((outcome) => `${withOutcome(outcome).length} ${outcome}`).join(", ")}`,
  ].join("\n");
}

function nameOf({ project, moduleId }: Pick<TestModule, "project" | "moduleId">): string {
  return `${relative(project.config.root, moduleId)} (${project.name})`;
}

/** A file counts as skipped if any of its tests is. */
function resultOf(module: TestModule): FileResult {
  const name = nameOf(module);
  const state = module.state();
  if (state === "failed") {
    const details = [...module.children.allTests("failed")].map(({ fullName }) => fullName);
    return { name, outcome: "failed", details };
  }
  if (state !== "passed" && state !== "skipped") return { name, outcome: "not run", details: [] };
  const skipped = [...module.children.allTests("skipped")].map((test) => {
    const result = test.result();
    const note = result.state === "skipped" ? result.note : undefined;
    return note ?? (test.parent.type === "suite" ? test.parent.fullName : test.name);
  });
  const outcome = skipped.length > 0 || state === "skipped" ? "skipped" : "passed";
  return { name, outcome, details: [...new Set(skipped)] };
}

function describeCommit(): string {
  const git = (...args: string[]) =>
    execFileSync("git", args, { encoding: "utf8", stdio: "pipe" }).trim();
  try {
    const changes = git("status", "--porcelain") === "" ? "" : " with uncommitted changes";
    return `commit ${git("rev-parse", "--short=8", "HEAD")}${changes}`;
  } catch {
    return "a folder without a commit";
  }
}
