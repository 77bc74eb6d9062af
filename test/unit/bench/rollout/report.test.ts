import { expect, test } from "vitest";
import { renderRollout } from "../../../bench/rollout/report.ts";

const outcome = (seconds: number, failures = {}) => ({ seconds, requests: 900, failures });

test("the report has the ratio to one at a time, and each tool's failed requests", () => {
  const image = {
    good: outcome(30),
    bad: outcome(21),
    revert: outcome(12),
    oneAtATime: outcome(120),
  };
  const swarm = {
    order: "stop-first",
    good: outcome(25),
    bad: outcome(19, { 503: 2, timeout: 1 }),
  };
  const report = renderRollout(
    { replicas: 20, ours: { image }, swarm: [swarm] },
    { date: "2027-01-09T12:00:00Z", machine: {}, versions: {} },
  );
  const [, pace, good, bad] = report.split(/^## /m);
  expect(pace).toContain("| a new image | 30.0 | 0 of 900 | 120.0 | 0 of 900 | 0.25 × |");
  expect(good).toContain("| ours, image | 30.0 | 0 of 900 |");
  expect(good).toContain("| Swarm, `stop-first` | 25.0 | 0 of 900 |");
  expect(bad).toContain("| ours, image | 21.0 | 0 of 900 |");
  expect(bad).toContain("| ours, revert of the image | 12.0 | 0 of 900 |");
  expect(bad).toContain("| Swarm, `stop-first` | 19.0 | 3 of 900 (503, timeout) |");
});
