import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findHandlers, parseHandlers } from "../../../../../lib/settings/handlers.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";

// The setting `handlerFolder`, in a project with some folders.

const root = process.cwd();
const project = mkdtempSync(join(tmpdir(), "serf-folder-"));

beforeAll(() => {
  process.chdir(project);
  write("own", "deploy", 0o755);
  write("own", "notes", 0o644);
  write("own", "deploy~", 0o755);
  write("subfolder/load", "a", 0o644);
  mkdirSync("dangling");
  symlinkSync("../nothing", "dangling/link");
  write("built-in", "load", 0o755);
  write("copied", "load", 0o755);
});

afterAll(() => {
  process.chdir(root);
  rmSync(project, { recursive: true });
});

function write(folder: string, name: string, mode: number): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, name), "", { mode });
}

const find = (folder: string | undefined) => findHandlers("built-in", folder);

test("its scripts are there beside the built-in ones", () => {
  const { files, errors } = find("./own");
  expect(errors).toEqual([]);
  const found: string[] = [];
  const configured = { deploy: "user", notes: "user", other: "user" };
  parseHandlers(configured, files, (error) => found.push(error), "./own");
  expect(found).toEqual([
    "handlers.notes is not executable; run `chmod +x ./own/notes`",
    "handlers.other has no file ./own/other; there are deploy, load, notes",
  ]);
});

test("a folder outside the project is the only error", () => {
  const values = {
    handlerFolder: "../x",
    handlers: '{"deploy":"user"}',
    groups: '{"web":{"count":1,"handlers":{"notes":"user"}}}',
  };
  const facts = { stack: "dev", platform: "linux", handlerFiles: find("../x").files } as const;
  expect(() => parseSettings(values, facts)).toThrow(
    'has an error: handlerFolder must be a relative path inside the project, for example ./handlers, but is "../x"',
  );
});

test.each([undefined, "", "../elsewhere"])("with %j there are the built-in ones", (folder) => {
  expect(find(folder)).toEqual({ files: [{ name: "load", isExecutable: true }], errors: [] });
});

test.each([
  [
    "./missing",
    'handlerFolder is "./missing", but there is no such folder; create it, or name another',
  ],
  [
    "copied",
    'handlerFolder is "copied", whose file load has the name of a built-in handler; rename it',
  ],
  [
    "subfolder",
    'handlerFolder is "subfolder", whose file load has the name of a built-in handler; rename it',
  ],
  [
    "dangling",
    "handlerFolder has dangling/link, which is a link to ../nothing, where there is no file or folder; correct it, or exclude it in dangling/.dockerignore",
  ],
])("%s is refused", (folder, expected) => {
  expect(find(folder).errors).toEqual([expected]);
});
