import { expect, test } from "vitest";
import { isCrashLooping, keepsExiting } from "../../../../lib/docker/restarts.ts";

test.each([
  [0, 1, false],
  [1, 9, true],
  [1, 10, false],
  [3, 25, true],
  [100, 59, true],
  [100, 60, false],
])(
  "after %i restarts and %i s of uptime a container is in a crash loop: %s",
  (restarts, uptime, expected) => {
    expect(isCrashLooping({ isRestarting: false, restarts, startedAt: 0 }, uptime * 1000)).toBe(
      expected,
    );
  },
);

test.each([
  [2, 0, false],
  [3, 0, true],
  [11, 10, false],
  [12, 10, true],
])("at %i restarts, a wait that began at %i gives up: %s", (restarts, initial, expected) => {
  expect(keepsExiting(restarts, initial)).toBe(expected);
});
