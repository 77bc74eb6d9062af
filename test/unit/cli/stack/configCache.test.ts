import { mkdirSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { cachedConfig } from "../../../../cli/stack/configCache.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const folder = process.cwd();
let runs: number;

beforeEach(() => {
  process.chdir(temporaryFolder());
  mkdirSync(".serf");
  writeFileSync("Pulumi.dev.yaml", "config: {}");
  runs = 0;
});
afterEach(() => process.chdir(folder));

function read(stack = "dev", variables = {}, meanwhile?: () => void): Promise<number> {
  const env = { PULUMI_BACKEND_URL: pathToFileURL(".serf/state").href, ...variables };
  return cachedConfig(stack, env, () => Promise.resolve(++runs).finally(meanwhile));
}

test.each(["Pulumi.yaml", "Pulumi.dev.yaml", ".serf/config-cache.json"])(
  "Pulumi is asked again only after %s has changed",
  async (file) => {
    expect([await read(), await read()]).toEqual([1, 1]);
    writeFileSync(file, "config: { a: 1 }");
    expect(await read()).toBe(2);
  },
);

test.each([
  ["prod", {}],
  ["dev", { PULUMI_BACKEND_URL: "https://pulumi.example" }],
  ["dev", { PULUMI_OPTION_CONFIG_FILE: "other.yaml" }],
])("stack %s with %j does not get the values of dev's file", async (stack, variables) => {
  expect([await read(), await read(stack, variables)]).toEqual([1, 2]);
});

test("values that were read during an edit are not kept", async () => {
  await read("dev", {}, () => writeFileSync("Pulumi.dev.yaml", ""));
  writeFileSync("Pulumi.dev.yaml", "config: {}");
  expect(await read()).toBe(2);
});
