/** What each test command runs, and how it tells vitest. */
import { relative } from "node:path";
import { parseCLI } from "vitest/node";
import { UserError } from "../../lib/system/errors.ts";
import { run } from "../../lib/system/run.ts";
import { rejectOptionsConsumedByNpm } from "../setup/npmOptions.ts";

interface Suite {
  /** Its projects in test/vitest.config.ts. */
  readonly projects: readonly string[];
  /** Further projects in which it looks for files that the command line names. Default: none. */
  readonly alsoNamed?: readonly string[];
  /** The files that `--record` runs, and their projects. Default: it records nothing. */
  readonly measuring?: { readonly projects: readonly string[]; readonly files: readonly string[] };
}

const main = ["unit", "main"];
const quick = ["go", "quick", "unit-extra"];
const long = ["engine", "long", "exclusive"];

export const suites = {
  main: { projects: main, alsoNamed: [...quick, "engine"] },
  quick: { projects: quick },
  failures: {
    projects: long,
    measuring: { projects: ["exclusive", "soak"], files: ["test/live/long/failures/"] },
  },
  swarm: {
    projects: ["swarm"],
    measuring: {
      projects: ["swarm", "soak"],
      files: ["engines", "managers", "services", "scale.soak"].map(
        (name) => `test/live/swarm/${name}.test.ts`,
      ),
    },
  },
  all: { projects: [...main, ...quick, ...long, "swarm"] },
  soak: { projects: ["soak", "transitions"] },
  host: { projects: ["guest"] },
} satisfies Readonly<Record<string, Suite>>;

export type SuiteName = keyof typeof suites;

interface TestRun {
  readonly vitestArgs: readonly string[];
  /** Whether the run needs Docker and Pulumi. */
  readonly needsTools: boolean;
  /** The arguments that run only the unit tests, if `npm test` has live tests too. */
  readonly unitArgs?: readonly string[];
  /** The arguments that run the rest, if it may follow the unit tests in a separate run. */
  readonly liveArgs?: readonly string[];
}

const isUnit = (project: string): boolean => project.startsWith("unit");

const projectArgs = (names: readonly string[]): string[] =>
  names.map((name) => `--project=${name}`);

/** The options that decide what runs, and whether each takes a value. */
const selectingOptions = { shard: true, project: true, "merge-reports": false, record: false };

/** @param typed the user's arguments. */
export async function planRun(name: SuiteName, typed: readonly string[]): Promise<TestRun> {
  const command = name === "main" ? "npm test" : `npm run test:${name}`;
  await rejectOptionsConsumedByNpm(command, selectingOptions);
  const { projects, alsoNamed = [], measuring }: Suite = suites[name];
  const args = typed.filter((arg) => arg !== "--record");
  const { filter: files, options } = parseCLI(["vitest", "run", ...args]);
  const runsForHours = name !== "main" && name !== "quick" && !options.mergeReports;
  const argsFor = (names: readonly string[]): string[] => [
    // vitest would add the user's projects to the suite's.
    ...(options.project ? [] : projectArgs(names)),
    ...reporterArgs(args, {
      printsErrorsEarly: runsForHours,
      isQuiet: name === "main" && names.every(isUnit),
    }),
    ...args,
  ];

  if (args.length < typed.length) {
    if (measuring === undefined) {
      throw new UserError("--record is an option of `test:failures` and `test:swarm` only.");
    }
    const vitestArgs = [
      ...argsFor(measuring.projects),
      ...["--reporter=./test/live/support/recording/reporter.ts", "--no-file-parallelism"],
      ...(files.length > 0 ? [] : measuring.files),
    ];
    return { vitestArgs, needsTools: true };
  }

  const { project, shard, mergeReports } = options;
  const candidates = [project ?? [...projects, ...(files.length > 0 ? alsoNamed : [])]].flat();
  const selected = files.length > 0 ? await projectsWith(files, candidates) : candidates;
  const [unit, live] = [selected.filter(isUnit), selected.filter((project) => !isUnit(project))];
  const whole = { vitestArgs: argsFor(selected), needsTools: live.length > 0 && !mergeReports };
  const isWholeMain = name === "main" && !(project ?? shard ?? mergeReports);
  if (!isWholeMain || unit.length === 0 || live.length === 0) return whole;
  // Options such as `-t` and `--outputFile` apply to a run as a whole.
  const hasOptions = args.length > files.length;
  return { ...whole, unitArgs: argsFor(unit), ...(!hasOptions && { liveArgs: argsFor(live) }) };
}

/** A reporter that the user names replaces only vitest's default one. */
export function reporterArgs(
  typed: readonly string[],
  { printsErrorsEarly = false, isQuiet = false },
): string[] {
  const standard = `--reporter=${isQuiet ? "minimal" : "default"}`;
  return [
    ...(typed.some((arg) => arg.startsWith("--reporter")) ? [] : [standard]),
    ...(printsErrorsEarly ? ["--reporter=./test/live/support/run/earlyErrors.ts"] : []),
    "--reporter=./test/live/support/run/summary.ts",
  ];
}

/**
 * Those of the projects that have a named file.
 *
 * @throws UserError if any name matches no file. vitest fails only if none of them does.
 */
async function projectsWith(
  names: readonly string[],
  projects: readonly string[],
): Promise<string[]> {
  const list = [...vitestCommand("list"), "--filesOnly", ...projectArgs(projects), "--json"];
  const printed = await run(process.execPath, list, { timeout: 120_000 });
  const files = JSON.parse(printed) as { readonly file: string; readonly projectName: string }[];
  const pathOf = (file: string) => relative(".", file).toLowerCase();
  // A name may be any part of a path, and may end with a line number.
  const matchesOf = (name: string) => {
    const part = name.replace(/:\d+$/, "");
    const forms = [part.toLowerCase(), pathOf(part) + (part.endsWith("/") ? "/" : "")];
    return files.filter(({ file }) => forms.some((text) => pathOf(file).includes(text)));
  };
  const unknown = names.filter((name) => matchesOf(name).length === 0);
  if (unknown.length > 0) {
    throw new UserError(`No test file of this suite matches ${unknown.join(", ")}.`);
  }
  return [...new Set(names.flatMap(matchesOf).map(({ projectName }) => projectName))];
}

/** The arguments for Node.js. */
export function vitestCommand(command: "run" | "list"): string[] {
  return ["node_modules/vitest/vitest.mjs", command, "--config=test/vitest.config.ts"];
}
