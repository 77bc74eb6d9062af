/** The contract at both ends of the range of SDKs that users of the package may have. Needs the npm registry. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { npmCommand } from "../../../cli/setup/npm.mjs";
import manifest from "../../../package.json" with { type: "json" };
import { runIn } from "../support/installedProgram.ts";
import { testPulumiContract } from "../support/pulumiContract/contract.ts";

const sdk = "@pulumi/pulumi";

const npm = (folder: string, ...args: string[]) =>
  runIn(folder, [...npmCommand(), ...args], { timeout: 500_000 });

function installedVersion(folder: string, name: string): string {
  const text = readFileSync(join(folder, "node_modules", name, "package.json"), "utf8");
  return (JSON.parse(text) as { readonly version: string }).version;
}

describe.each([
  ["oldest", manifest.dependencies[sdk].replace("^", "")],
  ["newest", "latest"],
])("with the %s SDK (%s)", (_, wanted) => {
  testPulumiContract(async (folder) => {
    const version = (await npm(folder, "view", `${sdk}@${wanted}`, "version")).trim();
    // The version whose plugin is installed.
    const provider = `@pulumi/docker@${installedVersion(".", "@pulumi/docker")}`;
    await npm(folder, "install", "--ignore-scripts", "--no-audit", `${sdk}@${version}`, provider);
    expect(installedVersion(folder, sdk)).toBe(version);
  });
});
