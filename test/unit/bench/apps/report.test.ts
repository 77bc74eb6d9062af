import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { renderApps } from "../../../bench/apps/report.ts";
import type { AppMeasurement, AppResults, Outcome } from "../../../bench/apps/result.ts";

const outcome: Outcome = {
  name: "a release of 1 instance",
  seconds: 4.26,
  websocketCuts: 1,
  longestGap: 35,
  requests: {
    GET: { sent: 100, failures: {} },
    POST: { sent: 200, failures: { ECONNRESET: 2, 503: 1 } },
    "late request": { sent: 20, failures: {} },
    "slow response": { sent: 4, failures: { timeout: 4 } },
  },
};

function render(measurement: Partial<AppMeasurement>): string {
  const empty = { contender: "Compose", idleReleases: [], throughput: {}, outcomes: [] };
  const setting = { date: "2026-01-02T03:04:05Z", machine: {}, versions: {} };
  return renderApps({ ...setting, measurements: [{ ...empty, ...measurement }] });
}

test("the report adds up the failures of all kinds of requests, and lists them by kind", () => {
  const text = render({ outcomes: [outcome] });
  const cells = [...text.matchAll(/^\| a release of 1 instance \| (.*) \|$/gm)];
  expect(cells.map(([, cell]) => cell)).toEqual(["7 of 324", "1", "35", "4.3"]);
  expect(text).toContain("| Compose | a release of 1 instance | 0 | 3 | 0 | 4 |");
});

test("speeds are medians, and throughput is a ratio within each round", () => {
  const rounds = [
    { own: 50, plain: 100 },
    { own: 900, plain: 1000 },
    { own: 8, plain: 10 },
  ];
  const text = render({ idleReleases: [9, 2, 3], throughput: { first: rounds } });
  expect(text).toContain("without load | 3.00 |");
  expect(text).toContain("the Go server, relative to HAProxy alone | 0.80 × |");
});

test("the report says what went wrong, and has a dash for what was not measured", () => {
  const failed = { ...outcome, error: "It came back late\nat a place" };
  const text = render({ outcomes: [failed], error: "no space left" });
  expect(text).toContain("| a release of 1 instance | 7 of 324 (see below) |");
  expect(text).toContain("| an instance is killed | – |");
  expect(text).toContain("`examples/web`, relative to HAProxy alone | – |");
  expect(text).toContain("- Compose, a release of 1 instance: It came back late\n");
  expect(text).toContain("- Compose was not measured to the end: no space left\n");
});

const published = readFileSync("test/bench/results/apps.md", "utf8");

test("the published report matches the published figures", () => {
  const results = JSON.parse(readFileSync("test/bench/results/apps.json", "utf8")) as AppResults;
  expect(renderApps(results)).toBe(published);
});
