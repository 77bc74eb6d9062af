import { writeFileSync } from "node:fs";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import { stackSettings, withExtendedValues } from "../../../../cli/stack/settings.ts";
import { mergeConfigs, readExtendedFile } from "../../../../lib/settings/extendedFile.ts";
import { stackFileErrors } from "../../../../lib/settings/stackFile.ts";
import { readStackConfig, withExtendedFile } from "../../../../lib/settings/writtenConfig.ts";
import { randomNumbers } from "../../../support/random.ts";
import { settingsErrorsOf } from "../../support/settings.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const stackFile = "Pulumi.prod.yaml";
const common = `config:
  serf:maxUnavailable: 1
  serf:guests: [a, b]
  serf:tags: { team: shop }
  serf:groups:
    web:
      count: 2
      workload: &workload
        image: nginx:1.29
        command: |
          serve
          fast
        environment: { LOG: info, MODE: web }
    worker:
      count: 1
      workload: { <<: *workload }
    plain: 3
`;

beforeEach(() => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(temporaryFolder());
  writeFileSync("Pulumi.yaml", "name: serf\n");
  writeFileSync("common.yaml", common);
});

/** Writes the stack's file, and returns what Pulumi passes on, with the defaults of Pulumi.yaml. */
function stackWith(settings: object, defaults: Record<string, string> = {}) {
  const entries = Object.entries<unknown>({ extends: "./common.yaml", ...settings });
  const config = Object.fromEntries(entries.map(([key, value]) => [`serf:${key}`, value]));
  writeFileSync(stackFile, stringify({ config }));
  const asText = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));
  const texts = entries.map(([key, value]) => [key, asText(value ?? "")] as const);
  return { maxUnavailable: "auto", groups: "{}", ...defaults, ...Object.fromEntries(texts) };
}

test("maps merge, lists replace, null removes, and a number sets a group's count", () => {
  const values = stackWith({
    guests: ["c"],
    tags: null,
    groups: {
      web: { workload: { environment: { LOG: "warn", MODE: null } } },
      worker: 6,
      plain: { tags: { zone: "a" } },
    },
  });
  const workload = { image: "nginx:1.29", command: "serve\nfast\n" };
  const groups = {
    web: { count: 2, workload: { ...workload, environment: { LOG: "warn" } } },
    worker: { count: 6, workload: { ...workload, environment: { LOG: "info", MODE: "web" } } },
    plain: { count: 3, tags: { zone: "a" } },
  };
  const file = "./common.yaml";
  expect(readStackConfig("prod")).toEqual({
    extends: file,
    maxUnavailable: 1,
    guests: ["c"],
    groups,
  });
  expect(withExtendedFile(values, stackFile).values).toEqual({
    extends: file,
    maxUnavailable: "1",
    guests: '["c"]',
    groups: JSON.stringify(groups),
  });
});

test("the stack's value wins even if it is the default, and so does that of an environment", () => {
  const merged = (values: Record<string, string>) =>
    withExtendedFile(values, stackFile).values["maxUnavailable"];
  expect(merged(stackWith({ maxUnavailable: "auto" }))).toBe("auto");
  expect(merged(stackWith({}, { maxUnavailable: "3" }))).toBe("3");
});

test("the shared file replaces what Pulumi.yaml gives to all stacks, as a stack's file does", () => {
  const project = "tags: { default: { b: '1', a: '2' } }, owner: { default: ops }";
  writeFileSync("Pulumi.yaml", `name: serf\nconfig: { ${project} }`);
  const values = stackWith({}, { tags: '{"a":"2","b":"1"}', owner: "ops" });
  expect(withExtendedFile(values, stackFile).values).toMatchObject({
    tags: '{"team":"shop"}',
    owner: "ops",
  });
  expect(readStackConfig("prod")).toMatchObject({ tags: { team: "shop" }, owner: "ops" });
});

test("the commands see the shared engine and protection, and no part of a secret map", () => {
  writeFileSync("common.yaml", `${common}  serf:protect: true\n  serf:dockerHost: ssh://a.example`);
  stackWith({ groups: { web: { secure: "v1:a" } } });
  const printed = { "serf:extends": { value: "./common.yaml" }, "serf:groups": { secret: true } };
  expect(stackSettings(withExtendedValues(printed, stackFile))).toMatchObject({
    protect: true,
    dockerHost: "ssh://a.example",
    groups: [],
  });
});

test.each([
  ["CRLF", Buffer.from(common.replaceAll("\n", "\r\n"))],
  ["a byte-order mark", Buffer.from(`\uFEFF${common}`)],
  ["UTF-16", Buffer.from(`\uFEFF${common}`, "utf16le")],
  ["a stack's salt", Buffer.from(`encryptionsalt: v1:a\n${common}`)],
])("a file with %s reads as a clean one", (_, bytes) => {
  const clean = readExtendedFile("common.yaml");
  writeFileSync("common.yaml", bytes);
  expect(readExtendedFile("common.yaml")).toEqual(clean);
});

test("values and keys in the shared file keep their spelling", () => {
  const tags = { a: "1.10", b: "0022", c: "True", d: "1e3", e: "1.5", "007": "x" };
  writeFileSync(
    "common.yaml",
    `config:\n  serf:tags: ${JSON.stringify(tags).replaceAll('"', " ")}`,
  );
  expect(readExtendedFile("common.yaml").config).toEqual({ tags });
});

test("a value that Pulumi respells is found in a map that only the shared file completes", () => {
  writeFileSync(
    "common.yaml",
    "config: { serf:events: [], serf:groups: { web: { count: 1, workload: { image: a, templates: { /a: { source: a } } } } } }",
  );
  const groups = "{ web: { workload: { templates: { /a: { reload: [kill, -01] } } } } }";
  writeFileSync(stackFile, `config:\n  serf:extends: common.yaml\n  serf:groups: ${groups}`);
  expect(stackFileErrors(stackFile)).toEqual([
    expect.stringContaining("has -01, which YAML turns"),
  ]);
});

test.each([
  ["config:\n  serf:extends: b.yaml", "common.yaml has extends, but only a stack's file"],
  ["config:\n  serf:gossipKey: marker", "common.yaml has gossipKey, but each stack encrypts"],
  ["config:\n  serf:tags: { a: { secure: marker } }", "has tags, but each stack encrypts"],
  ["config:\n  docker:host: ssh://a", "has docker:host, which is no setting of the cluster"],
  ["config:\nserf:joiners: 1", "indented below the line `config:`"],
  ["marker", "must have the form of a stack's file"],
  ["a: 1\nb: [marker\nc: 2", "common.yaml is not YAML: bad indent in line 3."],
  ["config: *missing", "common.yaml is not YAML: Unresolved alias"],
  ["config: &a { serf:tags: *a }", "common.yaml is nested too deeply"],
])("%j is refused, and not quoted", (text, message) => {
  writeFileSync("common.yaml", text);
  expect(() => readExtendedFile("common.yaml")).toThrow(message);
  expect(() => readExtendedFile("common.yaml")).not.toThrow("marker");
});

test("a key whose lines are commented out is refused, since it would remove the shared value", () => {
  const groups = "serf:groups:\n    plain: null\n    web:\n      # count: 6\n";
  writeFileSync(stackFile, `config:\n  serf:extends: common.yaml\n  serf:tags:\n  ${groups}`);
  expect(stackFileErrors(stackFile)).toEqual([
    expect.stringContaining(" tags has no value; delete that line"),
    expect.stringContaining(" groups.web has no value; delete that line"),
  ]);
});

test("an error in a list says that it has replaced the shared one", () => {
  const { values, locate } = withExtendedFile(stackWith({ guests: ["*"] }), stackFile);
  expect(settingsErrorsOf(values).map(locate)).toEqual([
    expect.stringMatching(
      /^in Pulumi.prod.yaml, guests\[0\] .* replaces the whole one in .\/common.yaml$/,
    ),
  ]);
});

test("a missing file is refused, and so is one that would be deployed as a stack", () => {
  expect(() => readExtendedFile("./comon.yaml")).toThrow('but is "./comon.yaml", which is no file');
  writeFileSync("Pulumi.common.yaml", common);
  expect(() => readExtendedFile("./Pulumi.common.yaml")).toThrow("is deployed as stack common");
});

test("an error names the file that has the value", () => {
  const groups = "{ a: -1, b: -1, c: { tags: {} } }";
  writeFileSync("common.yaml", `config: { serf:groups: ${groups}, serf:encryptGossip: false }`);
  const { values, locate } = withExtendedFile(stackWith({ groups: { b: -2, c: {} } }), stackFile);
  expect(settingsErrorsOf(values).map(locate)).toEqual([
    expect.stringMatching(/^in .\/common.yaml, groups.a.count must be .* "-1"$/),
    expect.stringMatching(/^in Pulumi.prod.yaml, groups.b.count must be .* "-2"$/),
    expect.stringMatching(/^in Pulumi.prod.yaml and .\/common.yaml, groups.c.count .* not set$/),
    expect.stringMatching(/^in .\/common.yaml, encryptGossip .*; remove encryptGossip there, or/),
  ]);
});

test("any map can be reached from any other, by stating only their differences", () => {
  const random = randomNumbers(166);
  const pick = <T>(...items: T[]) => items[Math.floor(random() * items.length)]!;
  type Tree = Record<string, unknown>;
  const isTree = (value: unknown): value is Tree => value?.constructor === Object;
  const tree = (depth: number): Tree =>
    Object.fromEntries(
      ["a", "b.c", "toString"]
        .filter(() => random() < 0.7)
        .map((key) => [
          key,
          depth > 0 && random() < 0.6
            ? tree(depth - 1)
            : pick<unknown>(0, "", false, "{}", [1], []),
        ]),
    );
  const difference = (from: Tree, to: Tree): Tree => ({
    ...Object.fromEntries(Object.keys(from).map((key) => [key, null])),
    ...Object.fromEntries(
      Object.entries(to).map(([key, value]) => [
        key,
        isTree(value) && isTree(from[key]) ? difference(from[key], value) : value,
      ]),
    ),
  });
  for (let round = 0; round < 300; round++) {
    const [from, to] = [tree(3), tree(3)];
    expect(mergeConfigs({ agent: from }, { agent: difference(from, to) })).toEqual({ agent: to });
  }
});
