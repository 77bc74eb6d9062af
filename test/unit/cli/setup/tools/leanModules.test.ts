import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { copyModule } from "../../../../../cli/setup/tools/leanModules.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let folder = "";
const from = () => join(folder, "from");
const to = () => join(folder, "to");

beforeEach(() => {
  folder = temporaryFolder();
  mkdirSync(join(from(), "cloud/testdata"), { recursive: true });
  const cloud = ["a.go", "a_test.go", "b.go", "testdata/c"].map((name) => `cloud/${name}`);
  for (const file of ["go.mod", ...cloud]) {
    // As in Go's cache of modules.
    writeFileSync(join(from(), file), `text of ${file}\n`, { mode: 0o444 });
  }
});

test("a copy has the changes, and nothing that is not compiled", async () => {
  await copyModule(from(), to(), { "cloud/a.go": [[/text/, "$& other"]], "cloud/b.go": undefined });
  expect(readdirSync(to(), { recursive: true }).sort()).toEqual(["cloud", "cloud/a.go", "go.mod"]);
  expect(readFileSync(join(to(), "cloud/a.go"), "utf8")).toBe("$& other of cloud/a.go\n");
});

test("a module of another version is refused", async () => {
  const copy = (file: string, changes?: [RegExp, string][]) =>
    copyModule(from(), to(), { [file]: changes });
  await expect(copy("cloud/d.go")).rejects.toThrow("cloud/d.go is not there");
  // Only root could write over such copies.
  rmSync(to(), { recursive: true });
  await expect(copy("cloud/a.go", [[/words/, ""]])).rejects.toThrow(
    "cloud/a.go has nothing that matches /words/",
  );
});
