import { expect, test } from "vitest";
import {
  declarationsIn,
  importGraphOf,
  testsOf,
} from "../../../../cli/development/dependencies.ts";

const always = ["test/unit/documents.test.ts", "test/unit/versions.test.ts"];

const sources = new Map([
  ["lib/a.ts", 'import "./b.ts";'],
  ["lib/b.ts", 'import "./a.ts"; const c = await import("./c.mjs");'],
  ["lib/c.mjs", '/** @type {import("./d.ts").D} */'],
  ["lib/d.ts", ""],
  ["cli/start.ts", 'import "../lib/d.ts";'],
  ["docs/a.md", 'see "lib/a.ts"'],
  ["test/unit/lib/a.test.ts", 'import "../../../lib/a.ts";'],
  ["test/unit/cli/start.test.ts", "run(`cli/${name}.ts`)"],
  ["test/unit/other.test.ts", 'run("cli/start.ts"); read("docs/a.md")'],
  ["index.ts", ""],
  ["test/unit/index.test.ts", 'import("../../index.ts")'],
  ["test/unit/names.test.ts", 'isProgram("index.ts")'],
]);

test("a file depends on its imports, including cyclic ones and those in comments", () => {
  const all = importGraphOf(sources);
  expect([...all.get("lib/a.ts")!].sort()).toEqual([
    ...["lib/a.ts", "lib/b.ts", "lib/c.mjs", "lib/d.ts"],
  ]);
  expect([...all.get("docs/a.md")!]).toEqual(["docs/a.md"]);
});

test.each([
  ["lib/c.mjs", ["test/unit/lib/a.test.ts"]],
  ["cli/start.ts", ["test/unit/cli/start.test.ts", "test/unit/other.test.ts"]],
  ["docs/a.md", ["test/unit/other.test.ts"]],
  ["index.ts", ["test/unit/index.test.ts"]],
  ["test/unit/lib/a.test.ts", ["test/unit/lib/a.test.ts"]],
])("a change to %s selects the tests that import, start or read it", (file, reached) => {
  expect(testsOf([file], sources)).toEqual([...always, ...reached]);
});

test("all tests run when another kind of file was changed, or one was removed", () => {
  expect(testsOf(["lib/a.ts", "docker/Dockerfile"], sources)).toBeUndefined();
  expect(testsOf(["lib/removed.ts"], sources)).toBeUndefined();
});

const after = (text: string) => declarationsIn("lib/a.ts", text);
const twice = "export function twice(number: number): number { return 2 * number; }";

test("other files do not see what happens inside a function", async () => {
  expect(await after(twice.replace("2 * number", "number + number"))).toBe(await after(twice));
});

test("they see types, what is deprecated, and what a type is inferred from", async () => {
  for (const [one, other] of [
    [twice, twice.replace("): number", "): unknown")],
    [twice, `/** @deprecated */ ${twice}`],
    ["export const twice = (number: number) => 2 * number;", "export const twice = () => 'two';"],
  ] as const) {
    expect(await after(one)).not.toBe(await after(other));
  }
});
