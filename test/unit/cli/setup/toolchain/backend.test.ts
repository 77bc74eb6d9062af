import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { backendEnv, absoluteBackendPaths } from "../../../../../cli/setup/toolchain.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

let home: string;

beforeEach(() => {
  home = temporaryFolder();
  vi.stubEnv("HOME", home);
  for (const name of Object.keys(process.env)) {
    if (/^(SERF_)?PULUMI/.test(name)) vi.stubEnv(name, undefined);
  }
});

afterEach(() => vi.unstubAllEnvs());

const found = () => backendEnv(join(home, "own"));

test("the state is in a folder of the clone, with a passphrase that only the user can read", async () => {
  const env = await found();
  expect(env["PULUMI_BACKEND_URL"]).toBe(`file://${home}/own/state`);
  const file = env["PULUMI_CONFIG_PASSPHRASE_FILE"]!;
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const passphrase = readFileSync(file, "utf8");
  expect(passphrase.length).toBeGreaterThanOrEqual(40);
  expect(await found()).toEqual(env);
  expect(readFileSync(file, "utf8")).toBe(passphrase);
});

test("the user's own backend and passphrase are left alone", async () => {
  vi.stubEnv("PULUMI_BACKEND_URL", "s3://bucket");
  vi.stubEnv("PULUMI_CONFIG_PASSPHRASE", "");
  expect(Object.keys(await found())).toEqual(["PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER"]);
});

test("a login counts if Pulumi is installed", async () => {
  mkdirSync(join(home, ".pulumi"));
  writeFileSync(join(home, ".pulumi", "credentials.json"), '{"current":"https://api.example"}');
  vi.stubEnv("PATH", home);
  expect(await found()).toHaveProperty("PULUMI_BACKEND_URL");
  writeFileSync(join(home, "pulumi"), "", { mode: 0o755 });
  expect(await found()).not.toHaveProperty("PULUMI_BACKEND_URL");
});

test("a login in a credential store counts, but a clone with local stacks keeps them, with a warning", async () => {
  const warn = vi.spyOn(console, "error").mockReturnValue();
  mkdirSync(join(home, ".pulumi"));
  writeFileSync(join(home, ".pulumi", "credentials.json"), '{"$pulumiSecureStore":1,"data":"AA"}');
  writeFileSync(join(home, "pulumi"), "", { mode: 0o755 });
  vi.stubEnv("PATH", home);
  expect(await found()).not.toHaveProperty("PULUMI_BACKEND_URL");
  const stacks = join(home, "own", "state", ".pulumi", "stacks", "serf");
  mkdirSync(stacks, { recursive: true });
  writeFileSync(join(stacks, "dev.json"), "{}");
  await found();
  expect(await found()).toHaveProperty("PULUMI_BACKEND_URL");
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("login is not used"));
  warn.mockRestore();
});

test("a token counts as a login to Pulumi's service, but a clone with local stacks keeps using them", async () => {
  vi.stubEnv("PULUMI_ACCESS_TOKEN", "pul-0");
  expect(await found()).not.toHaveProperty("PULUMI_BACKEND_URL");
  const stacks = join(home, "own", "state", ".pulumi", "stacks", "serf");
  mkdirSync(stacks, { recursive: true });
  writeFileSync(join(stacks, "dev.json"), "{}");
  expect(await found()).toHaveProperty("PULUMI_BACKEND_URL", `file://${home}/own/state`);
});

test.each<[string, string?]>([
  ["file://./mystate", "file:///home/me/a%20b/./mystate"],
  ["file://mystate?no_tmp_dir=true", "file:///home/me/a%20b/mystate?no_tmp_dir=true"],
  ["file://.", "file:///home/me/a%20b/."],
  ["file://", "file:///home/me/a%20b/"],
  ["file:///state"],
  ["file://~/state"],
  ["s3://bucket"],
  [""],
])("%s, typed in a folder, is %s", (url, place) => {
  const places = absoluteBackendPaths({ INIT_CWD: "/home/me/a b", PULUMI_BACKEND_URL: url });
  expect(places["PULUMI_BACKEND_URL"]).toBe(place);
});

test("the passphrase file is also relative to that folder", () => {
  const file = (path: string) =>
    absoluteBackendPaths({ INIT_CWD: "/home/me", PULUMI_CONFIG_PASSPHRASE_FILE: path });
  expect(file("./pass.txt")).toEqual({ PULUMI_CONFIG_PASSPHRASE_FILE: "/home/me/pass.txt" });
  expect(file("/pass.txt")).toEqual({ PULUMI_CONFIG_PASSPHRASE_FILE: "/pass.txt" });
});
