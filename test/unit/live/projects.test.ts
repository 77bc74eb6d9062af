import { globSync } from "node:fs";
import { expect, test } from "vitest";
import { suites } from "../../../cli/development/testSuites.ts";
import config from "../../vitest.config.ts";

const projects = config.test!.projects!.map((project) => (project as typeof config).test!);

const filesByProject = new Map(
  projects.map(({ name, include, exclude = [] }) => [name, globSync(include!, { exclude })]),
);

const projectsOf = (file: string) =>
  [...filesByProject].flatMap(([name, files]) => (files.includes(file) ? [name] : []));

test("every test file is in one project, and that of a random walk with Pulumi is the soak", () => {
  const files = globSync("test/**/*.test.ts");
  expect(files.length).toBeGreaterThan(400);
  for (const file of files) {
    const isWalk = /^test\/live\/long\/.*walk\.[\w.]*test\.ts$/i.test(file);
    const expected: unknown[] = [isWalk ? "soak" : expect.any(String)];
    expect(projectsOf(file), file).toEqual(expected);
  }
});

test("each file that `npm test` names exists", () => {
  const { include } = projects.find(({ name }) => name === "main")!;
  expect(filesByProject.get("main")!.toSorted()).toEqual(include!.toSorted());
});

test("`test:all`, `test:soak` and `test:host` together run every project once", () => {
  const names = [...suites.all.projects, ...suites.soak.projects, ...suites.host.projects];
  expect(names.toSorted()).toEqual([...filesByProject.keys()].toSorted());
});

test.each(["failures", "swarm"] as const)("`test:%s -- --record` finds its files", (suite) => {
  const { projects, files } = suites[suite].measuring;
  const found = projects.flatMap((name) => filesByProject.get(name)!);
  expect(files.filter((filter) => !found.some((file) => file.startsWith(filter)))).toEqual([]);
});
