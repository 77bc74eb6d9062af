import { existsSync, rmSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { prepareForPlainPulumi } from "../../../../cli/pulumi/configuring.ts";
import { keepingStackFile, withConfigCopy } from "../../../../cli/backend/salt.ts";
import { commandStackVariable } from "../../../../lib/pulumi/organization.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const [foreign, own] = ["encryptionsalt: v1:a+b=:v1:c:d\n", "encryptionsalt: v1:e/f=:v1:g:h\n"];
const plain = "config:\n  serf:joiners: 3 # three\n";
const secret = "config:\n  serf:gossipKey:\n    secure: v1:abc\n";
const folder = process.cwd();
const read = () => readFileSync("Pulumi.dev.yaml", "utf8");
const write = (text: string) => writeFileSync("Pulumi.dev.yaml", text);
let env: NodeJS.ProcessEnv;
let notes: string[];

beforeEach(() => {
  process.chdir(temporaryFolder());
  mkdirSync("state/.pulumi/stacks/serf", { recursive: true });
  writeFileSync("state/.pulumi/stacks/serf/dev.json", '{"salt":"v1:e/f=:v1:g:h"}');
  env = {
    PULUMI_BACKEND_URL: `file://${resolve("state")}`,
    PULUMI_CONFIG_PASSPHRASE_FILE: resolve(".serf/passphrase"),
  };
  notes = [];
  vi.spyOn(console, "error").mockImplementation((line: string) => notes.push(line));
});

afterEach(() => {
  process.chdir(folder);
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const rewritten = `config:\n  serf:joiners: "3"\n${own}`;

/** Returns the file as Pulumi sees it in an `up`. */
function up(effect?: (file: string) => void): Promise<string> {
  return withConfigCopy("dev", env, ([, file = "Pulumi.dev.yaml"]) =>
    Promise.resolve(readFileSync(file, "utf8")).finally(() => effect?.(file)),
  );
}

/** Returns the file as Pulumi sees it when it creates the stack. */
function init(effect?: () => void): Promise<string> {
  return keepingStackFile("dev", env, () => Promise.resolve(read()).finally(effect));
}

test.each(["", foreign])(
  "the file with %j is never touched by an `up`, and is restored after an `init`",
  async (salt) => {
    write(plain + salt);
    const rewrite = (file: string) => {
      writeFileSync(file, rewritten);
      expect(read()).toBe(plain + salt);
    };
    expect(await up(rewrite)).toBe(plain);
    expect(await init(() => write(rewritten))).toBe(plain);
    expect(read()).toBe(plain + salt);
    await init();
    expect(read()).toBe(plain + salt);
  },
);

test("a stack without a file gets none", async () => {
  vi.stubEnv(commandStackVariable, "dev");
  rmSync("Pulumi.dev.yaml", { force: true });
  expect(await up((file) => writeFileSync(file, own))).toBe("");
  await keepingStackFile("dev", env, () => Promise.resolve(own).then(write));
  expect(existsSync("Pulumi.dev.yaml")).toBe(false);
});

test.each([
  ["a secret", secret + own],
  ["a secret within a list", `${own}config:\n  serf:tags: { a: [{ "secure": "v1:abc" }] }\n`],
  ["a folded secret", `config:\n  a:\n    secure: >-\n      v1:abc\n${own}`],
  ["the key of another provider", `${plain}secretsprovider: awskms://a\nencryptedkey: b\n`],
])("%s that is written during an `init` stays", async (_, text) => {
  write(plain + foreign);
  await init(() => write(text));
  expect(read()).toBe(text);
});

test("a file with secrets gets a missing salt back, which would be lost with the state", async () => {
  write(secret);
  await up((file) => writeFileSync(file, secret + own));
  expect(read()).toBe(secret + own);
});

test.each([
  ["another secrets provider", "secretsprovider: awskms://a\n", {}],
  ["Pulumi Cloud", "", { PULUMI_BACKEND_URL: "https://cloud.example" }],
  ["a file of the user's choice", "", { PULUMI_OPTION_CONFIG_FILE: "other.yaml" }],
])("with %s an `up` gets no copy", async (_, line, variables) => {
  write(plain + line);
  const options = await withConfigCopy("dev", { ...env, ...variables }, (given) =>
    Promise.resolve(given),
  );
  expect(options).toEqual([]);
});

test.each([
  ["protects a secret", secret + foreign, {}],
  ["is the state's own", plain + own, {}],
  ["belongs to a shared backend", plain + foreign, { PULUMI_BACKEND_URL: "s3://states" }],
])("a salt that %s is neither hidden nor removed", async (_, text, variables) => {
  Object.assign(env, variables);
  write(text);
  await prepareForPlainPulumi(env);
  expect([await up(), await init(), notes]).toEqual([text, text, []]);
});

test("for plain Pulumi the salt is removed, unless the passphrase may be shared", async () => {
  write(plain + foreign);
  await prepareForPlainPulumi({ ...env, PULUMI_CONFIG_PASSPHRASE: "ours" });
  expect(read()).toBe(plain + foreign);
  await prepareForPlainPulumi(env);
  expect(read()).toBe(plain);
  expect(notes.join()).toContain("encryptionsalt from Pulumi.dev.yaml");
});

test("values that plain Pulumi would rewrite get a warning", async () => {
  write('config:\n  serf:tags: { umask: 0022, mode: "0644" }\n');
  await prepareForPlainPulumi(env);
  expect(notes).toEqual([
    "warning: In Pulumi.dev.yaml, tags.umask has 0022, which YAML turns into 18; quote it before Pulumi rewrites the file.",
  ]);
});
