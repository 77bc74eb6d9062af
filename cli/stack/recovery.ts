/** Cleans up after an interrupted run, so that the next one can work. */
import { existsSync, readFileSync } from "node:fs";
import { readdir, readFile, rm } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { project } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/system/errors.ts";
import { ownCommand } from "../../lib/output/advice.ts";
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
  if (hasEmbeddedBackend(env)) await removeStaleLocks(stack);
  else if (await isLockedByEndedJob(target)) {
    announceRelease(stack);
    await runPulumi(["cancel", "--yes", "--stack", stack], env);
  } else return;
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

/**
 * Removes the lock files of dead runs from the embedded backend. `pulumi cancel` would also remove the lock of a run that
 * has begun since they were read.
 *
 * @throws UserError if a process that holds a lock may still be running.
 */
export async function removeStaleLocks(stack: string): Promise<void> {
  const folder = join(ownFolder, "state", ".pulumi", "locks", "organization", project, stack);
  const names = await readdir(folder).catch(() => []);
  for (const file of names
    .filter((name) => name.endsWith(".json"))
    .map((name) => join(folder, name))) {
    const { pid, hostname: host = hostname() } = await readLockFile(file);
    if (host !== hostname()) {
      throw new UserError(
        `Stack ${stack} is locked by a run on ${host}. If that has ended, run ${ownCommand("pulumi", `cancel --stack ${stack}`)}.`,
      );
    }
    if (pid !== undefined) refuseRunning(pid, stack);
    if (existsSync(file)) announceRelease(stack);
    for (const path of [file, `${file}.attrs`]) await rm(path, { force: true });
  }
}

function announceRelease(stack: string): void {
  print(`Releasing the lock of an earlier run on stack ${stack} that was interrupted.`);
}

/** Reads a Pulumi lock file. The file is briefly empty, and stays empty if the host loses power at that moment. */
async function readLockFile(lock: string): Promise<{ pid?: number; hostname?: string }> {
  const read = () => readFile(lock, "utf8").catch(() => "{}");
  return JSON.parse((await read()) || (await pause(100).then(read)) || "{}") as object;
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
