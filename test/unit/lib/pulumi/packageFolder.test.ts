import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { linkedPath } from "../../../../lib/pulumi/packageFolder.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

/** Makes a package in a folder, and returns the folder. */
function make(path: string, ...dependencies: string[]): string {
  const own = join(folder, path);
  mkdirSync(own, { recursive: true });
  const content = { dependencies: Object.fromEntries(dependencies.map((name) => [name, "*"])) };
  writeFileSync(join(own, "package.json"), JSON.stringify(content));
  return own;
}

function link(from: string, to: string): void {
  mkdirSync(dirname(join(folder, from)), { recursive: true });
  symlinkSync(to, join(folder, from));
}

/** The location that a path resolves to. */
const reached = (start: string, path = "") => realpathSync.native(`${start}/${path}`);

test("a package of the workspace has it: the path does not have its version", () => {
  const app = make("app", "platform");
  const own = make("store/own@1/node_modules/own");
  link("app/node_modules/platform", make("platform", "other", "own"));
  link("platform/node_modules/own", own);
  const path = linkedPath(app, own);
  expect(path).toBe("./node_modules/platform/node_modules/own");
  expect(reached(app, path)).toBe(own);
});

test("a published package has it: it is beside that one in the store", () => {
  const app = make("app", "@acme/platform");
  const own = make("store/own@1/node_modules/own");
  const platform = make("store/platform@1/node_modules/@acme/platform", "own");
  link("app/node_modules/@acme/platform", platform);
  link("store/platform@1/node_modules/own", own);
  const path = linkedPath(app, own);
  expect(path).not.toContain("@1");
  expect(reached(app, path)).toBe(own);
});

test("packages that depend on each other, and not on it, do not lead there", () => {
  const app = make("app", "a");
  link("app/node_modules/a", make("a", "b"));
  link("a/node_modules/b", make("b", "a"));
  link("b/node_modules/a", join(folder, "a"));
  expect(linkedPath(app, make("own"))).toBeUndefined();
});
