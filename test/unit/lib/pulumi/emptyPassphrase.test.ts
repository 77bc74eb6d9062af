import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { emptyPassphraseError } from "../../../../lib/pulumi/emptyPassphrase.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const before = process.cwd();
beforeEach(() => process.chdir(temporaryFolder()));
afterEach(() => process.chdir(before));

const forgotten = { CI: "true", PULUMI_CONFIG_PASSPHRASE: "", PULUMI_BACKEND_URL: "s3://state" };
const cloud = { PULUMI_BACKEND_URL: "https://api.pulumi.com" };

function errorWith(env: NodeJS.ProcessEnv, stackFile = "config: {}"): string | undefined {
  writeFileSync("Pulumi.prod.yaml", stackFile);
  return emptyPassphraseError("Pulumi.prod.yaml", { ...forgotten, ...env });
}

test("the error names the secret and the backend", () => {
  expect(errorWith({})).toMatch(
    /^PULUMI_CONFIG_PASSPHRASE is empty .* s3:\/\/state .* Add the secret PULUMI_CONFIG_PASSPHRASE /,
  );
});

test.each([
  [{ PULUMI_BACKEND_URL: "file:///var/lib/serf-state" }, undefined],
  [{ CI: undefined, RUNNER_ENVIRONMENT: "self-hosted" }, undefined],
  [{ CI: undefined, TF_BUILD: "True" }, undefined],
  [{}, ""],
  [cloud, "encryptionsalt: v1:abc"],
  [cloud, "secretsprovider: passphrase"],
])("%j with %j is refused", (env, stackFile) => {
  expect(errorWith(env, stackFile)).toBeDefined();
});

test.each([
  [{ CI: undefined }, undefined],
  [{ CI: "false" }, undefined],
  [{ PULUMI_CONFIG_PASSPHRASE: "set" }, undefined],
  [{ PULUMI_CONFIG_PASSPHRASE: undefined }, undefined],
  [cloud, undefined],
  [{}, "secretsprovider: awskms://alias/state"],
])("%j with %j is allowed", (env, stackFile) => {
  expect(errorWith(env, stackFile)).toBeUndefined();
});

test("the checkout's own state is not shared", () => {
  expect(
    errorWith({ PULUMI_BACKEND_URL: pathToFileURL(resolve(".serf/state")).href }),
  ).toBeUndefined();
});

test("a file counts as Pulumi reads it", () => {
  const env = { PULUMI_CONFIG_PASSPHRASE: undefined, PULUMI_CONFIG_PASSPHRASE_FILE: "passphrase" };
  writeFileSync("passphrase", "\n");
  expect(errorWith(env)).toMatch(/^The file in PULUMI_CONFIG_PASSPHRASE_FILE is empty/);
  writeFileSync("passphrase", "set\n");
  expect(errorWith(env)).toBeUndefined();
  expect(errorWith({ ...env, PULUMI_CONFIG_PASSPHRASE: "" })).toBeDefined();
});
