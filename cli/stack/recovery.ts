/** Cleans up after an interrupted run, so that the next one can work. */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { project } from "../../lib/naming/names.ts";
import { UserError } from "../../lib/system/errors.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { print, printNote } from "../../lib/output/printable.ts";
import { hasOrganizations } from "../../lib/pulumi/backend.ts";
import { parseStackName } from "../../lib/pulumi/organization.ts";
import { readText } from "../../lib/system/localFiles.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";
import { pause } from "../../lib/system/run.ts";
import { startTimeOf } from "../../lib/system/startTime.mjs";
import { concurrencyGroup, type PulumiProcess, readJobTag } from "../backend/jobTag.ts";
import { readHistory, runPulumi } from "../backend/runPulumi.ts";
import { editDeployment, listStacks, readState, type Stack } from "./state.ts";
import { hasEmbeddedBackend, mayHaveOtherStacks, removeCopies } from "../backend/stateFiles.ts";

/**
 * Releases the lock of a run that died, and clears its pending operations: the program detects leftovers itself, and
 * Pulumi would warn in every later run. For the other backends, see {@link releaseLeftLock}.
 */
export async function recover(target: Stack): Promise<void> {
  const { stack, env, exists, isInterrupted } = target;
  if (!exists) return;
  if (hasEmbeddedBackend(env)) await removeStaleLocks(stack);
  else if (!(await cancelEndedJob(stack, env))) return;
  if (isInterrupted) await clearPendingOperations(stack, env);
}

/** In Pulumi Cloud, cancels the update that an earlier job has left in progress. Returns whether there was one. */
async function cancelEndedJob(stack: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  if (!hasOrganizations(env) || concurrencyGroup(env) === undefined) return false;
  const job = await readJobTag(stack, env);
  if (job === undefined) return false;
  const [last] = await readHistory(stack, env);
  const isLeft = last?.result === "in-progress" && last.environment?.["ci.build.id"] === job.runId;
  if (isLeft) await cancel(stack, env, job);
  return isLeft;
}

const killedRunFile = (stack: string): string =>
  join(ownFolder, `killed-${parseStackName(stack).name}`);

/** After a signal has killed Pulumi, which may have held the lock. Only the embedded backend shows whether it did. */
export async function recordKilledRun(
  stack: string,
  env: NodeJS.ProcessEnv,
  pid: number,
): Promise<void> {
  // It fails if another run holds the lock, which the killed one then has not taken.
  if (hasEmbeddedBackend(env)) await removeStaleLocks(stack).catch(() => undefined);
  else if (!hasOrganizations(env)) {
    await mkdir(ownFolder, { recursive: true });
    await writeFile(killedRunFile(stack), String(pid));
    printNote(`If Pulumi has left stack ${stack} locked, your next command releases that lock.`);
  }
}

/** The last run of this concurrency group or this folder, if it may have left its lock in a bucket or a folder of the user's. */
export async function findEndedRun(
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<PulumiProcess | undefined> {
  if (hasOrganizations(env)) return undefined;
  if (concurrencyGroup(env) !== undefined) return await readJobTag(stack, env);
  const pid = readText(killedRunFile(stack));
  await rm(killedRunFile(stack), { force: true });
  return pid === undefined ? undefined : { host: hostname(), pid: Number(pid) };
}

/**
 * Releases the lock if the ended run alone holds it, and returns whether it did. No command lists the locks without being
 * able to write, so only the error of the update that needs the lock is read.
 * Source: `checkForLock` in https://github.com/pulumi/pulumi/tree/v3.281.0/pkg/backend/diy
 */
export async function releaseLeftLock(
  stack: string,
  env: NodeJS.ProcessEnv,
  ended: PulumiProcess,
  errors: string,
): Promise<boolean> {
  if (!errors.includes("locked by 1 lock") || !errors.includes(`@${ended.host} (pid ${ended.pid})`))
    return false;
  await cancel(stack, env, ended);
  if ((await readState(stack, env, false)).isInterrupted) await clearPendingOperations(stack, env);
  return true;
}

async function cancel(stack: string, env: NodeJS.ProcessEnv, holder: PulumiProcess): Promise<void> {
  // A process can outlive its job if a self-hosted runner crashes. Without a lock the pid says nothing: GitHub's runners share host names.
  if (holder.host === hostname()) refuseRunning(holder.pid, stack);
  announceRelease(stack);
  await runPulumi(["cancel", "--yes", "--stack", stack], env);
}

function clearPendingOperations(stack: string, env: NodeJS.ProcessEnv): Promise<void> {
  return editDeployment({ stack, env }, () => ({ pending_operations: [] }));
}

/**
 * Removes an empty stack from the embedded backend, whose users did not create the stack explicitly either. Returns
 * whether the stack was removed.
 */
export async function removeEmptyStack({ stack, env }: Stack): Promise<boolean> {
  if (!hasEmbeddedBackend(env)) return false;
  // --force is needed because a rejected `up` leaves Pulumi's own resources, such as the provider.
  const flags = ["--yes", "--preserve-config", "--force"];
  const stacks = mayHaveOtherStacks(stack, env) ? await listStacks(env).catch(() => []) : [];
  const selected = stacks.find(({ current }) => current)?.name;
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
