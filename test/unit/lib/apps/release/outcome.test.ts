import { expect, test } from "vitest";
import { rollbackError } from "../../../../../lib/apps/release/outcome.ts";

const cause = new Error("web-1 exited with code 1.");

test.each([
  [{ hasPrevious: true, unhealthy: [] }, true],
  [{ hasPrevious: true, unhealthy: ["web-1 does not answer."] }, false],
  [{ hasPrevious: false, unhealthy: [] }, false],
  [{ error: new Error("The engine is gone.") }, false],
])("after the rollback %j, the previous version is said to serve: %s", (outcome, isServing) => {
  const { message } = rollbackError(cause, false, {
    ...outcome,
    exposed: [],
    kept: [],
    unfinished: [],
    stopped: [],
  });
  expect(message.includes("is still serving")).toBe(isServing);
});
