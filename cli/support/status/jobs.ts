/** The apps with a schedule: when each has run, how that ended, and when it runs next. */
import { EngineError } from "../../../lib/docker/api.ts";
import { execute } from "../../../lib/docker/exec.ts";
import type { FoundContainer } from "../../../lib/docker/found.ts";
import { onEngine } from "../../../lib/docker/scope.ts";
import { ownCommand } from "../../../lib/host/advice.ts";

/** A job as `components/apps/images/scheduler/main.go` prints it, with times of its time zone. */
export interface JobStatus {
  readonly group: string;
  readonly isRunning: boolean;
  /** The beginning of the last run. Default: it has not run yet. */
  readonly started?: string;
  /** The end of a run. Default: none has ended. */
  readonly ended?: string;
  readonly exitCode: number;
  /** The first time since the last run at which it did not run. Default: none. */
  readonly missed?: string;
  readonly next: string;
  /** The last run that did not succeed. Default: none is known. */
  readonly lastFailure?: JobFailure;
  /** Why Docker could not start it. Default: it could. */
  readonly error?: string;
  /** The container of the clock that starts it. Default: there is one clock. */
  readonly clock?: string;
}

interface JobFailure {
  readonly started: string;
  readonly exitCode: number;
  /** Whether it was stopped because of `runTimeout`. */
  readonly timedOut: boolean;
  /** Whether no run has ended since. */
  readonly isLatest: boolean;
}

/** @param clocks those that run; others are among the faults. */
export async function jobsOf(
  clocks: readonly FoundContainer[],
): Promise<{ readonly jobs: JobStatus[]; readonly schedulerErrors: string[] }> {
  const schedulerErrors: string[] = [];
  const answers = clocks.map(async ({ id, engine, name }) => {
    const list = onEngine(engine, () => execute(id, ["run", "--list"]));
    const answer = await list.catch((error: unknown) => {
      const reason = error instanceof EngineError ? error.reason : (error as Error).message;
      schedulerErrors.push(`${name} cannot list its jobs, and may not run them: ${reason}`);
      return "[]";
    });
    const jobs = JSON.parse(answer) as JobStatus[];
    return clocks.length > 1 ? jobs.map((job) => ({ ...job, clock: name })) : jobs;
  });
  return { jobs: (await Promise.all(answers)).flat(), schedulerErrors };
}

/** What people have to know of a job: that it has not run when it had to, or that its last run has failed. */
export function jobNotes(job: JobStatus): string[] {
  const { group, missed, error, clock = "clock" } = job;
  if (error !== undefined) return [`${group} cannot start: ${error}`];
  const notes: string[] = [];
  if (missed !== undefined) {
    notes.push(
      `${group} did not run at ${minuteOf(missed)}; ${ownCommand(`shell -- ${clock} run ${group}`)} runs it now.`,
    );
  }
  const failure = failureOf(job);
  if (failure?.isLatest) {
    const ending = failure.timedOut
      ? "was stopped by runTimeout"
      : `ended with exit code ${failure.exitCode}`;
    notes.push(`The last run of ${group} ${ending}; ${ownCommand(`logs -- ${group}`)} shows why.`);
  }
  return notes;
}

/** The scheduler of an older version reports only the exit code of the last run. */
function failureOf({
  lastFailure,
  isRunning,
  exitCode,
  started,
  error,
}: JobStatus): JobFailure | undefined {
  const hasFailed = !isRunning && exitCode !== 0 && started !== undefined && error === undefined;
  return (
    lastFailure ?? (hasFailed ? { started, exitCode, timedOut: false, isLatest: true } : undefined)
  );
}

export function jobRows(jobs: readonly JobStatus[]): string[][] {
  const endingOf = ({ timedOut, exitCode }: Pick<JobFailure, "timedOut" | "exitCode">) =>
    timedOut ? "timed out" : `exit code ${exitCode}`;
  const rows = jobs.map((job) => {
    const { group, isRunning, started, ended, exitCode, next } = job;
    const failure = failureOf(job);
    const last = failure?.isLatest ? failure : { timedOut: false, exitCode };
    return [
      group,
      started === undefined ? "never" : minuteOf(started),
      isRunning ? "runs" : ended === undefined ? "" : `${minuteOf(ended)}, ${endingOf(last)}`,
      minuteOf(next),
      failure === undefined ? "" : `${minuteOf(failure.started)}, ${endingOf(failure)}`,
    ];
  });
  return [["JOB", "LAST RUN", "ENDED", "NEXT RUN", "LAST FAILURE"], ...rows];
}

/** For example `2026-12-31 03:00`. */
function minuteOf(time: string): string {
  return time.slice(0, 16).replace("T", " ");
}
