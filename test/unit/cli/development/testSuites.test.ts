import { expect, test } from "vitest";
import { planRun, type SuiteName } from "../../../../cli/development/testSuites.ts";

async function projectsOf(suite: SuiteName, ...typed: string[]) {
  const { vitestArgs } = await planRun(suite, typed);
  return vitestArgs.flatMap((arg) => /^--project=(.*)/.exec(arg)?.[1] ?? []);
}

test("`npm test` runs the unit tests and the main job, also with an option that has a value", async () => {
  expect(await projectsOf("main")).toEqual(["unit", "main"]);
  expect(await projectsOf("main", "-t", "a title")).toEqual(["unit", "main"]);
});

test("`npm test` finds a quick file that is named", async () => {
  expect(await projectsOf("main", "test/live/quick/balancer")).toContain("quick");
});

test("a project that is named replaces those of the suite", async () => {
  expect(await projectsOf("all", "--project=swarm")).toEqual(["swarm"]);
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
