/** What each test command runs, and how it tells vitest. */
import { parseCLI } from "vitest/node";
import { UserError } from "../../lib/host/errors.ts";
import { run } from "../../lib/host/run.ts";

interface Suite {
  /** Its projects in test/vitest.config.ts. */
  readonly projects: readonly string[];
  /** Further projects in which it looks for files that the command line names. Default: none. */
  readonly alsoNamed?: readonly string[];
  /** The files that `--record` runs, and their projects. Default: it records nothing. */
  readonly measuring?: { readonly projects: readonly string[]; readonly files: readonly string[] };
}

const main = ["unit", "main"];
const quick = ["go", "quick"];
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
  soak: { projects: ["soak"] },
} satisfies Readonly<Record<string, Suite>>;

export type SuiteName = keyof typeof suites;

interface TestRun {
  readonly vitestArgs: readonly string[];
  /** Whether the run needs Docker and Pulumi. */
  readonly needsTools: boolean;
}

/** @param typed the user's arguments. */
export async function planRun(name: SuiteName, typed: readonly string[]): Promise<TestRun> {
  const { projects, alsoNamed = [], measuring }: Suite = suites[name];
  const args = typed.filter((arg) => arg !== "--record");
  const { filter: files, options } = parseCLI(["vitest", "run", ...args]);
  // vitest would add the user's projects to the suite's, and replace no reporter either.
  const inProjects = (names: readonly string[]) =>
    options.project ? [] : names.map((project) => `--project=${project}`);
  const reporters = [
    ...(args.some((arg) => arg.startsWith("--reporter")) ? [] : ["--reporter=default"]),
    "--reporter=./test/live/support/run/summary.ts",
  ];

  if (args.length < typed.length) {
    if (measuring === undefined) {
      throw new UserError("--record is an option of `test:failures` and `test:swarm` only.");
    }
    const recorder = [
      "--reporter=./test/live/support/recording/reporter.ts",
      "--no-file-parallelism",
    ];
    const selection = [
      ...inProjects(measuring.projects),
      ...(files.length > 0 ? [] : measuring.files),
    ];
    return { vitestArgs: [...selection, ...reporters, ...recorder, ...args], needsTools: true };
  }

  const common = [
    ...inProjects([...projects, ...(files.length > 0 ? alsoNamed : [])]),
    ...reporters,
  ];
  if (args.includes("--merge-reports")) {
    const folder = await shardFolder(name);
    if (folder === undefined) {
      throw new UserError("--merge-reports needs a commit without uncommitted changes.");
    }
    const merge = args.map((arg) => (arg === "--merge-reports" ? `${arg}=${folder}` : arg));
    return { vitestArgs: [...common, ...merge], needsTools: false };
  }

  const folder = options.shard && (await shardFolder(name));
  const report = folder
    ? ["--reporter=blob", `--outputFile.blob=${folder}/${options.shard!.replace("/", "-of-")}.json`]
    : [];
  return { vitestArgs: [...common, ...report, ...args], needsTools: true };
}

/** Where the shards of this commit keep their results. Undefined if the files are not exactly those of a commit. */
async function shardFolder(suite: SuiteName): Promise<string | undefined> {
  const git = (...args: string[]) => run("git", args, { timeout: 60_000 }).catch(() => undefined);
  const [commit, changes] = [await git("rev-parse", "HEAD"), await git("status", "--porcelain")];
  if (commit === undefined || changes !== "") return undefined;
  return `node_modules/.cache/test-shards/${commit.trim()}/${suite}`;
}
