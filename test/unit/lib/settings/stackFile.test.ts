import { expect, test } from "vitest";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { errorsIn, stackFileErrors } from "../../../../lib/settings/stackFile.ts";
import { place } from "../../support/settings.ts";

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

test.each(["0123456789", "007", "0x10", "1_000", "1e3", "+5", "0o17", "-0"])(
  "the string %s of an app would be changed",
  (text) => {
    const app = `{ environment: { ID: ${text} }, command: [serve, ${text}] }`;
    expect(errorsIn(file, `config:\n  serf:groups: { web: { count: 1, app: ${app} } }\n`)).toEqual(
      ["environment.ID", "command"].map(
        (entry) =>
          `groups.web.app.${entry} has ${text}, which YAML takes for a number and spells differently; quote it`,
      ),
    );
  },
);

test("other strings and numbers are kept", () => {
  const app =
    '{ port: 010, environment: { A: 8080, B: -1, C: 0, D: "007", E: 12ab34, F: true, 007: x } }';
  expect(errorsIn(file, `config:\n  serf:groups: { web: { count: 1, app: ${app} } }\n`)).toEqual(
    [],
  );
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
