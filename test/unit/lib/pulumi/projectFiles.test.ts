import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  stackFileOf,
  projectFolder,
  projectLocations,
  readYaml,
} from "../../../../lib/pulumi/projectFiles.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const project = process.cwd();
let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
});

afterEach(() => process.chdir(project));

/** Reads a file with these bytes. */
function read(bytes: Buffer): string {
  const file = join(folder, "Pulumi.dev.yaml");
  writeFileSync(file, bytes);
  return readYaml(file);
}

test("the project's file may name the backend and the folder of the stacks' files", () => {
  process.chdir(folder);
  const places = (text: string) => {
    writeFileSync("Pulumi.yaml", text);
    return projectLocations();
  };
  const usual = { backend: undefined, stackFolder: "." };
  expect(places("name: serf\n")).toEqual(usual);
  expect(places("backend: {}\nstackConfigDir:\n")).toEqual(usual);
  expect(places("backend:\n  url: s3://state\nstackConfigDir: stacks\n")).toEqual({
    backend: "s3://state",
    stackFolder: "stacks",
  });
});

test("this project has its stacks' files beside its own", () => {
  expect(stackFileOf("dev")).toBe("Pulumi.dev.yaml");
});

test("a folder belongs to the nearest project above it", () => {
  const inner = join(folder, "app", "src");
  mkdirSync(inner, { recursive: true });
  expect(projectFolder(inner)).toBeUndefined();
  writeFileSync(join(folder, "Pulumi.yaml"), "name: outer\n");
  expect(projectFolder(inner)).toBe(folder);
  writeFileSync(join(folder, "app", "Pulumi.yaml"), "name: app\n");
  expect(projectFolder(inner)).toBe(join(folder, "app"));
});

test("files are read in UTF-8 and, with a byte-order mark, in UTF-16", () => {
  const text = "config:\n  serf:owner: Jürgen\n";
  expect(read(Buffer.from(text))).toBe(text);
  const marked = `\ufeff${text}`;
  expect(read(Buffer.from(marked))).toBe(marked);
  expect(read(Buffer.from(marked, "utf16le"))).toBe(marked);
  expect(read(Buffer.from(marked, "utf16le").swap16())).toBe(marked);
});

test("a code page is refused by the file's name and the line", () => {
  const bytes = Buffer.from("config:\n  serf:owner: Jürgen\n  serf:joiners: 1\n", "latin1");
  expect(() => read(bytes)).toThrow(
    /\/Pulumi\.dev\.yaml is not in UTF-8: line 2 has .*; save the file in UTF-8\.$/,
  );
});
