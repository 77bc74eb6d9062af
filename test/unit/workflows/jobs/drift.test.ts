import { describe, expect, test } from "vitest";
import { failed, nightly, run, stacks } from "./dryRun.ts";

describe("drift.yml", () => {
  test("checks every stack, even after one has failed", async () => {
    const steps = { "npm run --silent drift": failed };
    const { jobs, done } = await run("drift.yml", nightly, { steps });
    expect(jobs).toEqual(stacks.map((stack) => `drift (${stack}): failure`));
    expect(done.some(({ step }) => step.run?.includes("driftIssue"))).toBe(false);
  });
});
