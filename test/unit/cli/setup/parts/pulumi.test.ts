import { writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  namedCloud,
  parallelDiffEnv,
  pulumiArguments,
} from "../../../../../cli/setup/parts/pulumi.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

const before = process.cwd();

beforeEach(() => {
  process.chdir(temporaryFolder());
  writeFileSync("Pulumi.yaml", "name: serf-cluster\n");
  writeFileSync("Pulumi.dev.yaml", "config:\n  serf-cluster:handlers: s3://bucket\n");
});

afterEach(() => {
  process.chdir(before);
  vi.unstubAllEnvs();
});

test.each([
  ["nothing", {}, []],
  ["a folder", { PULUMI_BACKEND_URL: "file:///srv/states" }, []],
  ["Pulumi's service", { PULUMI_BACKEND_URL: "https://api.pulumi.com" }, ["env", "ls"]],
  ["a passphrase", {}, ["stack", "change-secrets-provider", "passphrase"]],
])("%s needs no clouds", (_, env, typed) => {
  expect(namedCloud(env, typed)).toBeUndefined();
});

test.each([
  ["a backend", { PULUMI_BACKEND_URL: "s3://states?region=x" }, [], "s3://"],
  ["a login", {}, ["login", "azblob://states"], "azblob://"],
  ["a key", {}, ["stack", "init", "--secrets-provider=awskms://alias/a"], "awskms://"],
  ["a command for accounts", {}, ["env", "setup", "aws"], "`pulumi env setup`"],
  ["a command for a service", {}, ["api", "list"], "`pulumi api`"],
])("%s in a cloud is found", (_, env, typed, found) => {
  expect(namedCloud(env, typed)).toBe(found);
});

test("a project's backend and a stack's key are found in their files", () => {
  writeFileSync("Pulumi.live.yaml", "secretsprovider: gcpkms://projects/a\nencryptedkey: b\n");
  expect(namedCloud({}, [])).toBe("gcpkms://");
  writeFileSync("Pulumi.yaml", "name: serf-cluster\nbackend:\n  url: gs://states\n");
  expect(namedCloud({}, [])).toBe("gs://");
});

test("only Pulumi's own arguments count", () => {
  expect(pulumiArguments(["node", "cli/pulumi.ts", "api", "list"])).toEqual(["api", "list"]);
  // An app may have that name.
  // As the installed package calls the command.
  expect(pulumiArguments(["node", "pulumi", "api", "list"])).toEqual(["api", "list"]);
  expect(pulumiArguments(["node", "cli/logs.ts", "api"])).toEqual([]);
});

test.each([
  [{}, ["--stack", "prod"], "true"],
  [{}, ["up", "--continue-on-error"], undefined],
  [{}, ["destroy", "--continue-on-error=true"], undefined],
  [{}, ["--env"], undefined],
  [{ PULUMI_CONTINUE_ON_ERROR: "true" }, [], undefined],
  [{ PULUMI_OPTION_CONTINUE_ON_ERROR: "true" }, [], undefined],
])("with %j and %j, parallel diffs of an installed Pulumi are %s", (env, args, expected) => {
  writeFileSync("pulumi", "", { mode: 0o755 });
  vi.stubEnv("PATH", process.cwd());
  vi.stubEnv("SERF_PULUMI", "");
  expect(parallelDiffEnv(env, args)["PULUMI_PARALLEL_DIFF"]).toBe(expected);
  vi.stubEnv("SERF_PULUMI", "pinned");
  expect(parallelDiffEnv(env, args)).toEqual({ PULUMI_PARALLEL_DIFF: "true" });
});
