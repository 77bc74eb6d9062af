import { expect, onTestFinished, test, vi } from "vitest";
import { planRun, type SuiteName } from "../../../../cli/development/testSuites.ts";

async function projectsOf(suite: SuiteName, ...typed: string[]) {
  const { vitestArgs } = await planRun(suite, typed);
  return vitestArgs.flatMap((arg) => /^--project=(.*)/.exec(arg)?.[1] ?? []);
}

test("`npm test` runs the unit tests and the core live tests, also with an option that has a value", async () => {
  expect(await projectsOf("main")).toEqual(["unit", "main"]);
  expect(await projectsOf("main", "-t", "a title")).toEqual(["unit", "main"]);
});

test("`npm test` finds a quick file that is named", async () => {
  expect(await projectsOf("main", "test/live/quick/balancer")).toContain("quick");
});

test("`npm test` runs the unit tests separately and quietly, unless an option needs one run", async () => {
  const { unitArgs, liveArgs } = await planRun("main", []);
  expect(unitArgs?.slice(0, 2)).toEqual(["--project=unit", "--reporter=minimal"]);
  expect(liveArgs?.slice(0, 2)).toEqual(["--project=main", "--reporter=default"]);
  expect(await planRun("main", ["-t", "a title"])).not.toHaveProperty("liveArgs");
});

test("no other suite and no shard can pass with its unit tests alone", async () => {
  expect(await planRun("quick", [])).not.toHaveProperty("unitArgs");
  expect(await planRun("main", ["--shard=1/2"])).not.toHaveProperty("unitArgs");
});

test("a project that is named replaces those of the suite", async () => {
  expect(await projectsOf("all", "--project=swarm")).toEqual(["swarm"]);
});

test("only a long suite prints its errors early as well as at the end", async () => {
  expect((await planRun("all", [])).vitestArgs.join()).toContain("earlyErrors.ts");
  expect((await planRun("main", [])).vitestArgs.join()).not.toContain("earlyErrors.ts");
});

test("an option that npm has taken is refused, since the whole suite would run", async () => {
  vi.stubEnv("npm_config_shard", "1/6");
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(planRun("all", [])).rejects.toThrow("`npm run test:all -- --shard 1/6`");
});

test("--record runs the files that measure, one at a time", async () => {
  const { vitestArgs } = await planRun("swarm", ["--record"]);
  expect(vitestArgs).toEqual(
    expect.arrayContaining(["--no-file-parallelism", "test/live/swarm/engines.test.ts"]),
  );
  expect(vitestArgs).not.toContain("--record");
});

test("--record is refused where nothing is measured", async () => {
  await expect(planRun("all", ["--record"])).rejects.toThrow(
    "--record is an option of `test:failures` and `test:swarm` only.",
  );
});

test("a name that matches no file of the suite is refused, also beside one that does", async () => {
  const names = ["./test/unit/lib/output/table.test.ts:3", "subnett", "test/live/swarm"];
  await expect(planRun("main", names)).rejects.toThrow(
    "No test file of this suite matches subnett, test/live/swarm.",
  );
});

test("merging the results of shards needs no tools", async () => {
  expect(await planRun("all", ["--merge-reports"])).toMatchObject({ needsTools: false });
});
