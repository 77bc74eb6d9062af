/** The status of scheduled apps: the last run, its outcome, and the next run. */
import { EngineError } from "../../lib/docker/api.ts";
import { execute } from "../../lib/docker/exec.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { ownCommand } from "../../lib/output/advice.ts";

/** A job as `docker/scheduler/main.go` prints it, with times of its time zone. */
export interface JobStatus {
  readonly group: string;
  readonly isRunning: boolean;
  /** When the last run started. Default: the job has not run yet. */
  readonly started?: string;
  /** The end of a run. Default: none has ended. */
  readonly ended?: string;
  readonly exitCode: number;
  /** The first scheduled time that was missed since the last run. Default: none. */
  readonly missed?: string;
  readonly next: string;
  /** The last run that did not succeed. Default: none is known. */
  readonly lastFailure?: JobFailure;
  /** Why Docker could not start the job. Default: no error. */
  readonly error?: string;
  /** The container of the scheduler that starts the job. Omitted if there is only one scheduler. */
  readonly clock?: string;
}

interface JobFailure {
  readonly started: string;
  readonly exitCode: number;
  /** Whether the run was stopped because of `runTimeout`. */
  readonly timedOut: boolean;
  /** Whether no run has ended since. */
  readonly isLatest: boolean;
}

/** @param schedulers the running schedulers; stopped schedulers are reported as drift. */
export async function jobsOf(
  schedulers: readonly FoundContainer[],
): Promise<{ readonly jobs: JobStatus[]; readonly schedulerErrors: string[] }> {
  const schedulerErrors: string[] = [];
  const answers = schedulers.map(async ({ id, engine, name }) => {
    const list = execute(engine, id, ["run", "--list"]);
    const answer = await list.catch((error: unknown) => {
      const reason = error instanceof EngineError ? error.reason : (error as Error).message;
      schedulerErrors.push(`${name} cannot list its jobs, and may not run them: ${reason}`);
      return "[]";
    });
    const jobs = JSON.parse(answer) as JobStatus[];
    return schedulers.length > 1 ? jobs.map((job) => ({ ...job, clock: name })) : jobs;
  });
  return { jobs: (await Promise.all(answers)).flat(), schedulerErrors };
}

/** Warnings about a job: it cannot start, it missed a run, or its last run failed. */
export function jobNotes(job: JobStatus): string[] {
  const { group, missed, error, lastFailure: failure, clock: scheduler = "clock" } = job;
  if (error !== undefined) return [`${group} cannot start: ${error}`];
  const notes: string[] = [];
  if (missed !== undefined) {
    notes.push(
      `${group} did not run at ${minuteOf(missed)}; ${ownCommand("shell", `${scheduler} run ${group}`)} runs it now.`,
    );
  }
  if (failure?.isLatest) {
    const outcome = failure.timedOut
      ? "was stopped by runTimeout"
      : `ended with exit code ${failure.exitCode}`;
    notes.push(`The last run of ${group} ${outcome}; ${ownCommand("logs", group)} shows why.`);
  }
  return notes;
}

export function jobRows(jobs: readonly JobStatus[]): string[][] {
  const describeOutcome = ({ timedOut, exitCode }: Pick<JobFailure, "timedOut" | "exitCode">) =>
    timedOut ? "timed out" : `exit code ${exitCode}`;
  const rows = jobs.map((job) => {
    const { group, isRunning, started, ended, exitCode, next, lastFailure: failure } = job;
    const last = failure?.isLatest ? failure : { timedOut: false, exitCode };
    return [
      group,
      started === undefined ? "never" : minuteOf(started),
      isRunning
        ? "runs"
        : ended === undefined
          ? ""
          : `${minuteOf(ended)}, ${describeOutcome(last)}`,
      minuteOf(next),
      failure === undefined ? "" : `${minuteOf(failure.started)}, ${describeOutcome(failure)}`,
    ];
  });
  return [["JOB", "LAST RUN", "ENDED", "NEXT RUN", "LAST FAILURE"], ...rows];
}

/** For example `2026-12-31 03:00`. */
function minuteOf(time: string): string {
  return time.slice(0, 16).replace("T", " ");
}
