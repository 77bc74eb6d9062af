import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import {
  flagsFor,
  overwrittenSetting,
  refuseMisplaced,
  secretArgumentWarnings,
  takesValueFromInput,
} from "../../../../cli/pulumi/configuring.ts";
import { parseArguments } from "../../../../cli/pulumi/arguments.ts";
import { errorsIn } from "../../../../lib/settings/stackFile.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

test.each([
  ["config set --stack edge joiners 5", "edge"],
  ["up --stack=edge --yes", "edge"],
  ["-s edge preview --diff", "edge"],
  ["stack ls", undefined],
])("the stack in `%s`", (command, stack) => {
  expect(parseArguments(command.split(" ")).stack).toBe(stack);
});

test.each([
  ["config set --stack prod --secret gossipKey a+key=", ["gossipKey"]],
  ["config set gossipKey a+key= --secret -s prod", ["gossipKey"]],
  ["--stack=prod config set --secret gossipKey -- a+key=", ["gossipKey"]],
  ["config set-all -s prod --secret gossipKey=a+key= --plaintext joiners=5", ["gossipKey"]],
  ["config set-all -s prod --secret=gossipKey=a+key= --secret a=b", ["gossipKey", "a"]],
  [
    'config set-all --stack prod --json {"gossipKey":{"value":"a+key=","secret":true},"joiners":{"value":"5"}}',
    ["gossipKey"],
  ],
  ["config set-all --stack prod --json {broken", []],
  ["config set-all --plaintext joiners=5 --stack prod", []],
  ["config set --stack prod --secret gossipKey", []],
  ["config set joiners 5", []],
  ["config get gossipKey --stack prod", []],
  ["up --stack prod", []],
])("secrets in `%s` are reported, and not repeated", (command, keys) => {
  const warnings = secretArgumentWarnings(command.split(" "));
  expect(warnings).toHaveLength(keys.length);
  for (const [index, key] of keys.entries()) {
    expect(warnings[index]).toContain(`The value of ${key} was an argument`);
    expect(warnings[index]).toContain(
      `| npm run pulumi -- config set --stack prod --secret ${key}\``,
    );
    expect(warnings[index]).not.toContain("a+key=");
  }
});

test("the advised command sets the same nested key", () => {
  const [warning] = secretArgumentWarnings("config set --secret --path secrets.db x".split(" "));
  expect(warning).toContain("config set --secret --path secrets.db`");
});

test.each([
  ["config set --stack prod --secret gossipKey", true],
  ["config set --secret --path secrets.key -s prod", true],
  ["config set joiners 5", false],
  ["config set --help", false],
  ["config set", false],
  ["config get joiners", false],
])("`%s` reads the value from standard input: %s", (command, expected) => {
  expect(takesValueFromInput(command.split(" "))).toBe(expected);
});

test("a file of several lines keeps its last newline, and a word loses it", () => {
  const flags = (text: string) => flagsFor(Buffer.from(text));
  expect(flags("-----BEGIN KEY-----\nAA==\n-----END KEY-----\n")).toEqual(["--raw"]);
  expect(flags("word\n")).toEqual([]);
  expect(flags("")).toEqual([]);
});

test.each([
  ["config set --stack dev --type string --path tags.id 9007199254740993", true],
  ["config rm --path serf:tags.id", true],
  ["config rm tags", true],
  ["config set --path tags.i 1", false],
  ["config set joiners 1", false],
  ["config get --path tags.id", false],
])("whether `%s` may run on a file with an unquoted tag", (command, mayRun) => {
  const text = "config:\n  serf:tags: { id: 9007199254740993 }\n";
  const errors = errorsIn("file", text, overwrittenSetting(command.split(" ")));
  expect(errors).toHaveLength(mayRun ? 0 : 1);
});

test("only the file that Pulumi uses is checked", async () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(temporaryFolder());
  for (const file of ["Pulumi.dev.yaml", "bad.yaml"]) writeFileSync(file, "config: { owner: 007 }");
  writeFileSync("good.yaml", "config: {}");
  const check = (...options: string[]) => refuseMisplaced(["up", "--stack=dev", ...options], {});
  await expect(check()).rejects.toThrow("in Pulumi.dev.yaml, owner has 007");
  await expect(check("--config-file", "bad.yaml")).rejects.toThrow("in bad.yaml, owner has 007");
  await expect(check("--config-file=good.yaml")).resolves.toBeUndefined();
});
