import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { resolve } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { findInputs } from "../../../../../lib/apps/compose/inputs.ts";
import type { ComposeProject, ComposeService } from "../../../../../lib/apps/compose/model.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";
import { bind, convert, enterEmptyFolder, image, write } from "./converted.ts";

/** The project is a folder in the home folder, beside `.ssh`. */
beforeEach(() => {
  enterEmptyFolder();
  vi.stubEnv("HOME", resolve());
  write(".ssh/id", "the key");
  mkdirSync("site");
  process.chdir("site");
});

afterEach(() => vi.unstubAllEnvs());

type Reader = (path: string) => [ComposeService, Partial<ComposeProject>?];

const readers: Record<string, Reader> = {
  volumes: (file) => [{ image, volumes: [bind(file, "/a", true)] }],
  configs: (file) => [{ image, configs: [{ source: "a" }] }, { configs: { a: { file } } }],
  secrets: (file) => [{ image, secrets: [{ source: "a" }] }, { secrets: { a: { file } } }],
};

function read(reader: Reader, path: string, allowsHome = false) {
  const [web, more] = reader(resolve(path));
  return convert({ web }, more, { allowsHome });
}

test.each(Object.entries(readers))(
  "%s take nothing from the home folder unless that is allowed",
  (key, reader) => {
    symlinkSync("../.ssh/id", "link");
    for (const path of ["../.ssh/id", "link"]) {
      const { apps, secrets, decisions } = read(reader, path);
      expect([apps["web"], secrets.size]).toEqual([{ image }, 0]);
      expect(decisions).toMatch(new RegExp(`web, ${key}: .*\\.ssh/id.*--allow-home`));
      const allowed = read(reader, path, true);
      expect(allowed.apps["web"]).not.toEqual({ image });
      expect(allowed.listed).toMatch(/\.ssh\/id.*outside the project/);
    }
  },
);

test("neither does a folder, a link in a folder, or a project that is the home folder", () => {
  write("conf/a.conf");
  symlinkSync("../../.ssh/id", "conf/b.conf");
  for (const path of ["../.ssh", "conf"])
    expect(read(readers["volumes"]!, path).apps["web"]).toEqual({ image });
  process.chdir("..");
  expect(read(readers["volumes"]!, ".ssh").apps["web"]).toEqual({ image });
});

test("nor does a folder of the home folder stay on the host", () => {
  const volumes = [bind("../.ssh", "/a"), bind("../.ssh/id", "/b")];
  expect(convert({ web: { image, volumes } }).apps["web"]).not.toHaveProperty("hostFolders");
});

test("no printed command copies a folder of the home folder unless that is allowed", () => {
  const writing: Reader = (folder) => [{ image, volumes: [bind(folder, "/root/.ssh")] }];
  expect(read(writing, "../.ssh").moves).toEqual([]);
  expect(read(writing, "../.ssh").decisions).toMatch(/\.ssh.*--allow-home/);
  expect(read(writing, "../.ssh", true).moves).toHaveLength(1);
});

test.each<[string, Reader]>([
  ["env_file", (path) => [{ image, env_file: [{ path }] }]],
  ["build", (context) => [{ build: { context } }]],
])("%s in the home folder stops the import unless that is allowed", (key, reader) => {
  expect(() => read(reader, "../.ssh/id")).toThrow(
    new RegExp(`web, ${key}: .*\\.ssh/id.*--allow-home`),
  );
  expect(read(reader, "../.ssh/id", true).listed).toMatch(/\.ssh\/id.*outside the project/);
});

test("so does a Dockerfile that links there", () => {
  symlinkSync("../.ssh/id", "Dockerfile");
  expect(() => convert({ web: { build: { context: resolve() } } })).toThrow(
    /web, build\.dockerfile: .*\.ssh\/id.*--allow-home/,
  );
});

/** Imports as if Compose had loaded the project from `compose.yaml`. */
function load(text: string, allowsHome = false) {
  write("compose.yaml", text);
  return convert({ web: { image } }, {}, { ...findInputs([]), allowsHome });
}

test.each([
  "include: [../other/a.yaml]",
  "include: [{ path: empty.yaml, env_file: ../other/a.yaml }]",
  "include: [sub/middle.yaml]",
  "x-a: &a { extends: { file: ../other/a.yaml, service: a } }\nservices: { web: { <<: *a } }",
  "name: a\n---\ninclude: [~/other/a.yaml]",
])("%j stops the import unless the home folder is allowed", (text) => {
  for (const file of ["../other/a.yaml", "empty.yaml"]) write(file);
  write("sub/middle.yaml", "include: [../../other/a.yaml]");
  expect(() => load(text)).toThrow(/other\/a\.yaml.*--allow-home/);
  expect(load(text, true).listed).toMatch(/other\/a\.yaml.*outside the project/);
});

test("so does a .env that links to the home folder, or names a file there", () => {
  write(".env", `COMPOSE_FILE=compose.yaml:${write("../a.yaml")}`);
  expect(() => load("")).toThrow(/a\.yaml.*--allow-home/);
  rmSync(".env");
  symlinkSync("../.ssh/id", ".env");
  expect(() => load("")).toThrow(/\.ssh\/id.*--allow-home/);
});

test.each(["${A}.yaml", "https://host.example/a.git", "oci://host.example/a"])(
  "so does an include of %s, which cannot be followed, even if a file has that name",
  (path) => {
    write(path);
    expect(() => load(`include: ["${path}"]`)).toThrow(/include: .*cannot tell.*--allow-home/);
    expect(load(`include: ["${path}"]`, true).decisions).toContain("compose.yaml, include: ");
  },
);

test("so does an absolute path that goes up from a link", () => {
  for (const file of ["a.yaml", "../a.yaml"]) write(file);
  symlinkSync("../.ssh", "link");
  expect(() => load(`include: ["${resolve("link")}/../a.yaml"]`)).toThrow("--allow-home");
});

test("references within the project are not worth a note, even in a circle", () => {
  write(".env", "A=1");
  write("sub/a.yaml", "services: { a: { extends: { file: ../compose.yaml, service: b } } }");
  expect(load("include: [sub/a.yaml]").listed).not.toContain(".yaml");
});

test.each(Object.entries(readers))(
  "%s elsewhere outside the project need a decision",
  (_, reader) => {
    const file = write(`${temporaryFolder()}/other`, "text");
    expect(read(reader, file).decisions).toContain(file);
  },
);

test.each(Object.entries(readers))("%s never read the passphrase", (_, reader) => {
  expect(read(reader, write(".serf/passphrase", "text"), true).apps["web"]).toEqual({ image });
});
