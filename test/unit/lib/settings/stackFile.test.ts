import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import {
  errorsIn,
  partlyEncryptedErrors,
  stackFileErrors,
} from "../../../../lib/settings/stackFile.ts";
import { place } from "../../support/settings.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const file = "Pulumi.dev.yaml";
const error = (key: string) =>
  `${file} has ${key} outside of its section config, where Pulumi ignores it; move it, indented, below the line ` +
  "`config:`";

test.each([
  ["without a section", "serf:protect: true\n", ["serf:protect"]],
  ["beside the section", "config:\n  serf:joiners: 1\nserf:protect: true\n", ["serf:protect"]],
  ["without the project's name", "protect: true\njoiners: 2\n", ["protect", "joiners"]],
  ["below an empty section", "config:\nserf:protect: true\n", ["serf:protect"]],
])("a setting %s is refused", (_, text, keys) => {
  expect(errorsIn(file, text)).toEqual(keys.map(error));
});

test.each([
  ["every section", "encryptionsalt: v1\nsecretsprovider: a\nencryptedkey: b\nenvironment: [c]\n"],
  ["a merged map", "config:\n  <<: &base { serf:joiners: 1 }\n"],
  ["a map that the section merges", "base: &base { joiners: 1 }\nconfig:\n  <<: *base\n"],
  ["an empty file", ""],
  ["what Pulumi itself refuses", "config: [\n"],
])("%s is accepted", (_, text) => {
  expect(errorsIn(file, text)).toEqual([]);
});

const errorsOfGroup = (group: string) =>
  errorsIn(file, `config:\n  serf:groups: { web: { count: 1, ${group} } }\n`);

test.each([
  ["0022", "18"],
  ["0123456789", "123456789"],
  ["0x10", "16"],
  ["1_000", "1000"],
  ["1e3", "1000"],
  ["+5", "5"],
  ["0o17", "15"],
  ["-0", "0"],
  ["3.10", "3.1"],
  ["010.0", "10"],
])("%s is refused where it is a string, because it would become %s", (text, value) => {
  const program = `{ environment: { ID: ${text} }, command: [serve, ${text}] }`;
  for (const kind of ["app", "workload"]) {
    expect(errorsOfGroup(`${kind}: ${program}`)).toEqual(
      ["environment.ID", "command"].map(
        (entry) =>
          `in ${file}, groups.web.${kind}.${entry} has ${text}, which YAML turns into ${value}; quote it`,
      ),
    );
  }
});

test.each([
  ["1.0", "1"],
  ["-20.00", "-20"],
  ["0.0", "0"],
  ["False", "false"],
  ["TRUE", "true"],
])("%s is refused as a variable, since the program would get %s", (text, value) => {
  const path = join(temporaryFolder(), file);
  const group = `{ count: 1, app: { environment: { A: ${text} } } }`;
  writeFileSync(path, `config:\n  serf:groups: { web: ${group} }\n`);
  expect(stackFileErrors(path)).toEqual([
    `in ${path}, groups.web.app.environment.A has ${text}, which YAML turns into ${value}; quote it`,
  ]);
});

test.each([
  ["workload: { user: 01000 }", "workload.user"],
  ["workload: { build: { context: ., args: { A: 007 } } }", "workload.build.args.A"],
  ["app: { release: [chmod, 0755] }", "app.release"],
  ["app: { entrypoint: [chmod, 0755] }", "app.entrypoint"],
  ["app: { checkCommand: [test, 0755] }", "app.checkCommand"],
  ["app: { aliases: [007] }", "app.aliases"],
  ["app: { port: 010 }", "app.port"],
])("%s is refused", (group, entry) => {
  expect(errorsOfGroup(group)).toEqual([expect.stringContaining(`groups.web.${entry} has 0`)]);
});

test("so is a setting of the stack, and a value that an anchor provides", () => {
  const text = `shared: &shared { UMASK: 0022 }\nunused: 0022
config: { owner: 007, serf:groups: { web: { count: 1, app: { environment: { <<: *shared } } } } }`;
  expect(errorsIn(file, text).map((error) => error.split(", ")[1])).toEqual([
    "shared.UMASK has 0022",
    "owner has 007",
  ]);
});

test("values that keep their spelling, and numbers that mean what they say, are accepted", () => {
  const environment =
    '{ A: 8080, B: -1, C: 0, D: "007", E: 12ab34, F: true, G: !!str 007, H: 1.2.3, 007: x }';
  const numbers = "port: 0x50, startTimeout: 05, init: True, limits: { memory: 1_024, cpus: 1.0 }";
  expect(errorsOfGroup(`app: { environment: ${environment}, ${numbers} }`)).toEqual([]);
});

test("a stack needs no file", () => {
  expect(stackFileErrors("Pulumi.none.yaml")).toEqual([]);
});

test("the program reports the file's errors together with all others", () => {
  const parse = () => parseSettings({ join: "x" }, { ...place, fileErrors: [error("protect")] });
  expect(parse).toThrow(
    /has 2 errors:\n {2}- Pulumi\.dev\.yaml has protect .*\n {2}- join must be .*, but is "x"/,
  );
});

test.each([
  ["one of several", "{ a: { secure: v1 }, b: password, c: 1234 }", ["b, c"]],
  ["none", "{ a: { secure: v1 } }", []],
  ["none, in a map that is encrypted as a whole", "{ secure: v1 }", []],
  ["all, which Pulumi reports", "{ a: password }", []],
])("plain text in secrets: %s", (_, secrets, names) => {
  const path = join(temporaryFolder(), file);
  writeFileSync(path, `config:\n  serf:secrets: ${secrets}\n`);
  const errors = partlyEncryptedErrors(path);
  expect(errors.map((error) => /^secrets has (.*) in plain text/.exec(error)?.[1])).toEqual(names);
  expect(errors.join()).not.toMatch(/password|1234/);
});
