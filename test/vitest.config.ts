import { availableParallelism } from "node:os";
import { defineConfig, type TestUserConfig } from "vitest/config";

/** The live files of `npm test`: the core of the product. They need only the members' image. */
const mainFiles = ["cluster", "workload", "pulumiInternals"].map(
  (name) => `test/live/quick/${name}.test.ts`,
);

/** The unit tests that `npm test` leaves to `test:quick`: slow files, and the tests of the workflows, the test harness and benchmarks. */
const extraUnitFiles = [
  "test/unit/{examples,imports,interface,index.envFiles,index.movedTags}.test.ts",
  "test/unit/lib/review/{cautions,effects,hiddenInputs,reasons}.test.ts",
  "test/unit/lib/cluster/rollout/{company,events,transitions,unknown,workloads}.test.ts",
  "test/unit/lib/cluster/observe/leftovers/walk.test.ts",
  "test/unit/policy/verdicts.test.ts",
  "test/unit/cli/{init,setup/run}.test.ts",
  "test/unit/cli/development/test*.test.ts",
  "test/unit/{bench,github,live,workflows}/**/*.test.ts",
];

/** Files that restart the engine, change a setting of the machine, or measure times. */
const exclusiveFiles = "test/live/**/*.exclusive.test.ts";

/** Files that take long by nature, the random walks with Pulumi, and the upgrades from before 0.3.0. */
const soakFiles = "test/live/**/*.soak.test.ts";

/** Without these, a mistake in a unit test would reach the containers of this machine's engine. */
const noEngine = {
  DOCKER_HOST: "unix:///nonexistent/docker.sock",
  DOCKER_CONTEXT: "",
  DOCKER_CONFIG: "/nonexistent",
};

const timeouts = (minutes: number) => ({
  testTimeout: minutes * 60_000,
  hookTimeout: minutes * 60_000,
});

/** With vitest's default of one second, a poll would fail only because other files keep the machine busy. */
const expect = { poll: { timeout: 15_000 } };

const environment = "test/support/environment.ts";
const globalSetup = "test/live/support/run/globalSetup.ts";

/** The files of a folder that run beside others. Each has names, ports and subnets of its own. */
function parallel(folder: string, ...except: string[]): TestUserConfig {
  const include = [`test/live/${folder}/**/*.test.ts`];
  return { name: folder, include, exclude: [exclusiveFiles, soakFiles, ...except], globalSetup };
}

/** Files that run one at a time, after all projects with a lower `groupOrder`. */
function sequential(name: string, groupOrder: number, ...include: string[]): TestUserConfig {
  return { name, include, fileParallelism: false, sequence: { groupOrder }, globalSetup };
}

const unit: TestUserConfig = {
  env: noEngine,
  isolate: false,
  setupFiles: [environment, "test/unit/support/eachFile.ts"],
  // Tests of the whole program take a second, but many seconds on a busy machine.
  ...timeouts(1),
};

const projects: TestUserConfig[] = [
  { ...unit, name: "unit", include: ["test/unit/**/*.test.ts"], exclude: extraUnitFiles },
  // vitest starts projects in the order of their names, so these use the workers that the last live files leave idle.
  { ...unit, name: "unit-extra", include: extraUnitFiles },
  { name: "go", include: ["test/go/**/*.test.ts"], ...timeouts(15) },
  { name: "main", include: mainFiles, globalSetup, ...timeouts(10) },
  { ...parallel("quick", ...mainFiles), ...timeouts(10) },
  { ...parallel("engine"), ...timeouts(10) },
  { ...parallel("long"), ...timeouts(20) },
  { ...parallel("swarm"), ...timeouts(20) },
  { ...sequential("exclusive", 1, exclusiveFiles), ...timeouts(20) },
  { ...sequential("soak", 2, soakFiles), ...timeouts(60) },
  { ...parallel("transitions"), sequence: { groupOrder: 3 }, ...timeouts(20) },
  { ...sequential("guest", 4, "test/live/guest/*.test.ts"), ...timeouts(20) },
];

export default defineConfig({
  test: {
    silent: "passed-only",
    // Live tests wait for containers much of the time, so there is one worker more than cores. More than six would
    // exhaust the engine's address pools and the kernel's neighbour table.
    maxWorkers: Math.min(availableParallelism() + 1, 6),
    projects: projects.map((test) => ({ test: { setupFiles: environment, expect, ...test } })),
  },
});
