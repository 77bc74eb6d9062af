import { expect, test } from "vitest";
import { isCrashLooping } from "../../../../lib/apps/health.ts";
import { isOverdue } from "../../../../lib/apps/servers.ts";

test.each([
  [0, 1, false],
  [1, 9, true],
  [1, 10, false],
  [3, 25, true],
  [100, 59, true],
  [100, 60, false],
])(
  "after %i restarts and %i s of uptime an instance is in a crash loop: %s",
  (restarts, uptime, expected) => {
    expect(isCrashLooping({ isRestarting: false, restarts, startedAt: 0 }, uptime * 1000)).toBe(
      expected,
    );
  },
);

test.each([
  [90, 20, false],
  [90, 13, true],
  [365, 30, false],
  [6, 1.5, false],
  [6, 0.5, true],
  [90, -1, true],
])("a certificate for %i days with %d left is overdue: %s", (life, left, expected) => {
  const day = (offset: number) => new Date(offset * 86_400_000).toISOString();
  expect(isOverdue({ host: "a", fault: "", from: day(left - life), until: day(left) }, 0)).toBe(
    expected,
  );
});
