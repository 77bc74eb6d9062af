/** A reporter for vitest. It ends a run with the commit, the machine, every file that has not fully passed, and the slowest. */
import { execFileSync } from "node:child_process";
import { writeSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { relative } from "node:path";
import type {
  Reporter,
  TestCase,
  TestModule,
  TestRunEndReason,
  TestSpecification,
  Vitest,
} from "vitest/node";

/** What became of a test file. */
interface FileResult {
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
  /** The files that should run. */
  #expected: readonly TestSpecification[] = [];
  readonly #ended: TestModule[] = [];

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  async onTestRunStart(specifications: readonly TestSpecification[]): Promise<void> {
    const vitest = this.#vitest;
    // Shards that are merged must together be the whole.
    this.#expected = vitest.config.mergeReports
      ? await vitest.globTestSpecifications()
      : specifications;
    // After a signal, vitest exits without telling its reporters.
    process.once("exit", this.#reportInterruption);
  }

  onTestModuleEnd(module: TestModule): void {
    this.#ended.push(module);
  }

  onTestRunEnd(
    modules: readonly TestModule[],
    errors: readonly unknown[],
    reason: TestRunEndReason,
  ): void {
    process.off("exit", this.#reportInterruption);
    const { config, logger } = this.#vitest;
    // When --bail cancels a run, vitest marks the remaining tests as skipped.
    const results = this.#resultsOf(modules).map((result) =>
      reason === "interrupted" && result.outcome === "skipped" ? notRun(result.name) : result,
    );
    if (results.some(({ outcome }) => outcome === "not run")) process.exitCode = 1;
    logger.log(summarize(this.#title(), results, errors.length));
    const slowest = describeSlowest(
      modules.map((module) => ({ name: nameOf(module), duration: module.diagnostic().duration })),
    );
    if (slowest !== undefined) logger.log(slowest);
    // The matching tests may be in another shard.
    if (config.testNamePattern && !config.shard && results.length === 0) {
      logger.log(`error: No test matches ${String(config.testNamePattern)}.`);
      process.exitCode = 1;
    }
  }

  readonly #reportInterruption = (): void => {
    const summary = summarize(`${this.#title()}, interrupted`, this.#resultsOf(this.#ended), 0);
    writeSync(process.stdout.fd, `${summary}\n`);
  };

  #resultsOf(modules: readonly TestModule[]): FileResult[] {
    const { testNamePattern } = this.#vitest.config;
    const isSelected = ({ fullName }: TestCase) => testNamePattern?.test(fullName) ?? true;
    const found = new Set(modules.map(nameOf));
    const missing = this.#expected.map(nameOf).filter((name) => !found.has(name));
    return [
      ...modules.flatMap((module) => resultOf(module, isSelected) ?? []),
      ...missing.map(notRun),
    ];
  }

  #title(): string {
    const { shard, mergeReports, testNamePattern } = this.#vitest.config;
    const minutes = ((Date.now() - this.#start) / 60_000).toFixed(1);
    const machine = `${availableParallelism()} cores of ${cpus()[0]?.model ?? "an unknown CPU"}`;
    return [
      `Tests of ${this.#commit}`,
      mergeReports ? "merged from shards" : `${minutes} min on ${machine}`,
      ...(shard ? [`shard ${shard.index} of ${shard.count}`] : []),
      ...(testNamePattern ? [`only ${String(testNamePattern)}`] : []),
    ].join(", ");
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

/** The five slowest of the files that took over a minute. Durations are in milliseconds. */
export function describeSlowest(
  files: readonly { readonly name: string; readonly duration: number }[],
): string | undefined {
  const lines = files
    .filter(({ duration }) => duration > 60_000)
    .sort((a, b) => b.duration - a.duration)
    .slice(0, 5)
    .map(({ name, duration }) => `  ${(duration / 60_000).toFixed(1)} min: ${name}`);
  return lines.length > 0 ? ["Slowest files:", ...lines].join("\n") : undefined;
}

function nameOf({ project, moduleId }: Pick<TestModule, "project" | "moduleId">): string {
  return `${relative(project.config.root, moduleId)} (${project.name})`;
}

function notRun(name: string): FileResult {
  return { name, outcome: "not run", details: [] };
}

/** A file counts as skipped if any of its selected tests is. It has no result if none of its tests is selected. */
function resultOf(
  module: TestModule,
  isSelected: (test: TestCase) => boolean,
): FileResult | undefined {
  const name = nameOf(module);
  const state = module.state();
  if (state === "failed") {
    const tests = [...module.children.allTests("failed")].map(({ fullName }) => fullName);
    // A hook's error belongs to no test, and a log's end may be all that is kept of a run.
    const hooks = module.errors().map(({ message }) => message.split("\n")[0]!);
    return { name, outcome: "failed", details: [...tests, ...hooks] };
  }
  if (state !== "passed" && state !== "skipped") return notRun(name);
  const tests = [...module.children.allTests()];
  // A file that was cancelled halfway can have the state "passed".
  if (tests.some((test) => test.result().state === "pending")) return notRun(name);
  if (tests.length > 0 && !tests.some(isSelected)) return undefined;
  const skipped = [...module.children.allTests("skipped")].filter(isSelected).map((test) => {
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
