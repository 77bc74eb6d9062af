/** The oldest and newest versions of Pulumi that users may have. Needs the npm registry, and Pulumi's releases or Go. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "vitest";
import { npmCommand } from "../../../cli/setup/npm.mjs";
import { testContinueOnError } from "../support/continueOnError.ts";
import { runIn } from "../support/installedProgram.ts";
import { oldestPulumi, selectOldestPulumi } from "../support/oldestPulumi.ts";
import { testPulumiContract } from "../support/pulumiContract/contract.ts";
import { testSavedPlans } from "../support/savedPlans.ts";

const sdk = "@pulumi/pulumi";

const npm = (folder: string, ...args: string[]) =>
  runIn(folder, [...npmCommand(), ...args], { timeout: 500_000 });

function installedVersion(folder: string, name: string): string {
  const text = readFileSync(join(folder, "node_modules", name, "package.json"), "utf8");
  return (JSON.parse(text) as { readonly version: string }).version;
}

const installSdk = (wanted: string) => async (folder: string) => {
  const version = (await npm(folder, "view", `${sdk}@${wanted}`, "version")).trim();
  // The version whose plugin is installed.
  const provider = `@pulumi/docker@${installedVersion(".", "@pulumi/docker")}`;
  await npm(folder, "install", "--ignore-scripts", "--no-audit", `${sdk}@${version}`, provider);
  expect(installedVersion(folder, sdk)).toBe(version);
};

describe.each([
  ["oldest", oldestPulumi],
  ["newest", "latest"],
])("with the %s SDK (%s)", (_, wanted) => {
  testPulumiContract(installSdk(wanted));
});

describe(`with the oldest CLI (${oldestPulumi})`, () => {
  let variables: Record<string, string>;

  beforeAll(async () => {
    variables = await selectOldestPulumi();
  }, 3_600_000);

  describe("and a failing resource", () => {
    testContinueOnError("e2e-oldest-continues", () => variables);
  });

  describe("and its SDK", () => {
    testPulumiContract(installSdk(oldestPulumi), { variables: () => variables });
  });

  describe("and the project's SDK", () => {
    const { pulumi } = testSavedPlans("e2e-oldest-pulumi", 18_672, () => variables);

    test("that CLI has written the state", async () => {
      const exported: unknown = JSON.parse(await pulumi.succeed("stack", "export"));
      const version = expect.stringContaining(oldestPulumi) as unknown;
      expect(exported).toMatchObject({ deployment: { manifest: { version } } });
    });
  });
});
