/** Cleans up after an interrupted run, so that the next one can work. */
import { existsSync, readFileSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { project } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print } from "../../lib/output/printable.ts";
import { hasOrganizations } from "../../lib/pulumi/backend.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { pause } from "../../lib/system/run.ts";
import { startTimeOf } from "../../lib/system/startTime.mjs";
import { concurrencyGroup, jobTag, parseJobTag } from "./jobTag.ts";
import { selectedStack } from "./selection.ts";
import { isLockedBy, readHistory, runPulumi } from "./stack.ts";
import { editDeployment, type Stack } from "./state.ts";
import { hasEmbeddedBackend, removeCopies } from "./stateFiles.ts";

/**
 * Releases the lock of a run that died, and clears its pending operations: the program detects leftovers itself, and
 * Pulumi would warn in every later run. In a shared backend, only a GitHub job can know that a run has died.
 */
export async function recover(target: Stack): Promise<void> {
  const { stack, env, exists, isInterrupted } = target;
  if (!exists) return;
  const isEmbedded = hasEmbeddedBackend(env);
  if (!isEmbedded && !(await isLockedByEndedJob(target))) return;
  if (!isEmbedded || (await staleLocks(stack)).length > 0) {
    print(`Releasing the lock of an earlier run on stack ${stack} that was interrupted.`);
    await runPulumi(["cancel", "--yes", "--stack", stack], env);
  }
  if (isInterrupted) await editDeployment(target, () => ({ pending_operations: [] }));
}

/** Whether an earlier job of this job's concurrency group has left the stack locked; see jobTag.ts. */
async function isLockedByEndedJob({ stack, env }: Stack): Promise<boolean> {
  const group = concurrencyGroup(env);
  if (group === undefined) return false;
  const list = await runPulumi(["stack", "tag", "ls", "--json", "--stack", stack], env);
  const job = parseJobTag((JSON.parse(list) as Record<string, string> | null)?.[jobTag] ?? "");
  if (job.group !== group) return false;
  const [last] = hasOrganizations(env) ? await readHistory(stack, env) : [];
  const isLocked = hasOrganizations(env)
    ? last?.result === "in-progress" && last.environment?.["ci.build.id"] === job.runId
    : await isLockedBy(job.host, job.pid, stack, env);
  // A process can outlive its job if a self-hosted runner crashes. Without a lock the pid says nothing: GitHub's runners share host names.
  if (isLocked && job.host === hostname()) refuseRunning(job.pid, stack);
  return isLocked;
}

/**
 * Removes an empty stack from the embedded backend, whose users did not create the stack explicitly either. Returns
 * whether the stack was removed.
 */
export async function removeEmptyStack({ stack, env }: Stack): Promise<boolean> {
  if (!hasEmbeddedBackend(env)) return false;
  // --force is needed because a rejected `up` leaves Pulumi's own resources, such as the provider.
  const flags = ["--yes", "--preserve-config", "--force"];
  const selected = await selectedStack(env).catch(() => undefined);
  await runPulumi(["stack", "rm", ...flags, "--stack", stack], env);
  // Pulumi drops the selection, whichever stack it removes.
  if (selected !== undefined && selected !== stack)
    await runPulumi(["stack", "select", selected], env);
  await removeCopies(stack);
  return true;
}

/** Returns the stack's lock files in Pulumi's file backend. Throws if a process that holds a lock is still running. */
export async function staleLocks(stack: string): Promise<string[]> {
  const folder = join(ownFolder, "state", ".pulumi", "locks", "organization", project, stack);
  const files = (await readdir(folder).catch(() => [])).map((name) => join(folder, name));
  for (const file of files) {
    const { pid } = await readLockFile(file);
    if (pid !== undefined) refuseRunning(pid, stack);
  }
  return files;
}

/** Reads a Pulumi lock file. The file is briefly empty, and stays empty if the host loses power at that moment. */
async function readLockFile(lock: string): Promise<{ readonly pid?: number }> {
  const read = () => readFile(lock, "utf8").catch(() => "{}");
  const text = (await read()) || (await pause(100).then(read)) || "{}";
  return JSON.parse(text) as { readonly pid?: number };
}

/** Throws if a process that may hold a lock is running. The pid of a dead run may belong to another program. */
function refuseRunning(pid: number, stack: string): void {
  if (startTimeOf(pid) === undefined) return;
  const file = `/proc/${pid}/cmdline`;
  if (existsSync(file) && !readFileSync(file, "utf8").includes("pulumi")) return;
  throw new UserError(
    `Another run (process ${pid}) is working on stack ${stack}. Wait until it ends and try again.`,
  );
}
