/** Runs before the live tests of a project: compiles the project's images, and provides the folders that files share. */
import { mkdirSync, readdirSync } from "node:fs";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import type { TestProject } from "vitest/node";
import { run } from "../../../../lib/system/run.ts";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { whyHostsUnavailable } from "../hosts/site.ts";
import { fillBuildCache } from "./buildCache.ts";

declare module "vitest" {
  export interface ProvidedContext {
    /** For files that are made once in a run. It is in the clone, since simulated hosts have their own /tmp. */
    readonly sharedFolder: string;
    /** For the disks of simulated hosts that outlast a file; undefined where no host can be simulated. */
    readonly diskFolder: string | undefined;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  await fillBuildCache(project.name === "main" ? "member" : "all");
  const shared = await folderOfRun(resolve("node_modules/.cache/test-runs"));
  // Next to the engine's own files, where the engine's storage is known to work.
  const disks = whyHostsUnavailable() ? undefined : await folderOfRun("/var/lib/serf-test-disks");
  project.provide("sharedFolder", shared);
  project.provide("diskFolder", disks);
  return async () => {
    await remove(shared);
    if (disks !== undefined) await remove(disks);
  };
}

/** A folder named after this process, so all projects of a run get the same one. Removes those of killed runs. */
async function folderOfRun(root: string): Promise<string> {
  // A simulated host sees this machine's files, but not its processes.
  const parent = join(root, hostname());
  const folder = join(parent, String(process.pid));
  mkdirSync(folder, { recursive: true });
  const hasEnded = (name: string) => /^\d+$/.test(name) && startTimeOf(Number(name)) === undefined;
  for (const name of readdirSync(parent).filter(hasEnded)) await remove(join(parent, name));
  return folder;
}

async function remove(folder: string): Promise<void> {
  await run("rm", ["-rf", folder], { timeout: 300_000 });
}
