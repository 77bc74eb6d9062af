import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { prepareForPlainPulumi } from "../../../../cli/stack/configuring.ts";
import { withoutSalts } from "../../../../cli/stack/salt.ts";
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
});

/** Returns the file as Pulumi sees it. */
function runPulumi(effect?: () => void): Promise<string> {
  return withoutSalts(() => Promise.resolve(read()).finally(effect), env);
}

test("another clone's salt is hidden from Pulumi, and the file ends as it began", async () => {
  write(plain + foreign);
  expect(await runPulumi(() => write(`config:\n  serf:joiners: "3"\n${own}`))).toBe(plain);
  expect(read()).toBe(plain + foreign);
});

test("a secret that is set meanwhile keeps the salt that encrypted it", async () => {
  write(plain + foreign);
  await runPulumi(() => write(secret + own));
  expect(read()).toBe(secret + own);
});

test("the next run restores a salt that a killed run has hidden", async () => {
  write(plain + foreign);
  await runPulumi(() => cpSync(`.serf/runs/${process.pid}.json`, ".serf/runs/99999999.json"));
  write(plain);
  await runPulumi();
  expect(read()).toBe(plain + foreign);
});

test.each([
  ["protects a secret", secret + foreign, {}],
  ["is the state's own", plain + own, {}],
  ["belongs to a shared backend", plain + foreign, { PULUMI_BACKEND_URL: "s3://states" }],
])("a salt that %s is neither hidden nor removed", async (_, text, variables) => {
  Object.assign(env, variables);
  write(text);
  await prepareForPlainPulumi(env);
  expect([await runPulumi(), notes]).toEqual([text, []]);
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
