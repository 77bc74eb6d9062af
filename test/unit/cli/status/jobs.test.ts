import { expect, test } from "vitest";
import type { JobStatus } from "../../../../cli/status/jobs.ts";
import { isHealthy, noStatus, formatStatus } from "../../../../cli/status/screen.ts";

const good: JobStatus = {
  group: "nightly",
  isRunning: false,
  started: "2026-12-30T03:00:00.1+01:00",
  ended: "2026-12-30T03:04:00+01:00",
  exitCode: 0,
  next: "2026-12-31T03:00:00+01:00",
};

test("a job is shown with its last run and its next one", () => {
  const running = { ...good, group: "hourly", isRunning: true };
  const fresh = { group: "new", isRunning: false, exitCode: 0, next: good.next };
  const screen = formatStatus("dev", { ...noStatus, jobs: [good, running, fresh] });
  expect(screen).toContain("Stack dev is healthy.");
  const lines = screen.split("\n").map((line) => line.split(/ {2,}/));
  expect(lines.slice(-4)).toEqual([
    ["JOB", "LAST RUN", "ENDED", "NEXT RUN", "LAST FAILURE"],
    ["nightly", "2026-12-30 03:00", "2026-12-30 03:04, exit code 0", "2026-12-31 03:00"],
    ["hourly", "2026-12-30 03:00", "runs", "2026-12-31 03:00"],
    ["new", "never", "2026-12-31 03:00"],
  ]);
});

test("a run that was missed or failed is named", () => {
  const lastFailure = { started: good.started!, exitCode: 3, timedOut: false, isLatest: true };
  const job = { ...good, exitCode: 3, lastFailure, missed: "2026-12-31T03:00:00+01:00" };
  const status = { ...noStatus, jobs: [job] };
  expect(isHealthy(status)).toBe(false);
  const screen = formatStatus("dev", status);
  expect(screen).toContain(
    "nightly did not run at 2026-12-31 03:00; `npm run shell -- clock run nightly` runs it now.",
  );
  expect(screen).toContain(
    "The last run of nightly ended with exit code 3; `npm run logs -- nightly`",
  );
});

test("a failure is named until a later run has succeeded, and listed after that", () => {
  const failure = { started: good.started!, exitCode: 0, timedOut: true, isLatest: true };
  const statusWith = (job: Partial<JobStatus>) => ({ ...noStatus, jobs: [{ ...good, ...job }] });
  for (const isRunning of [false, true]) {
    const screen = formatStatus("dev", statusWith({ isRunning, lastFailure: failure }));
    expect(screen).toMatch(/unhealthy[^]*The last run of nightly was stopped by runTimeout/);
    expect(screen).not.toContain("exit code 0");
  }
  const past = statusWith({ lastFailure: { ...failure, isLatest: false } });
  expect(formatStatus("dev", past)).toMatch(
    /is healthy[^]*exit code 0 .* 2026-12-30 03:00, timed out$/,
  );
});

test("a job that cannot start, and a scheduler that cannot list its jobs, are named with the reason", () => {
  const job = { ...good, exitCode: 127, error: 'exec: "report": executable file not found' };
  const screen = formatStatus("dev", { ...noStatus, jobs: [job] });
  expect(screen).toContain(`nightly cannot start: ${job.error}`);
  expect(screen).not.toContain("npm run logs");
  expect(isHealthy({ ...noStatus, schedulerErrors: ["unknown time zone"] })).toBe(false);
});
