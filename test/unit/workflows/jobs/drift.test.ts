import { describe, expect, test } from "vitest";
import { concerned, failed, nightly, run } from "./dryRun.ts";

describe("drift.yml", () => {
  test("checks every stack, even after one has failed", async () => {
    const stacks = ["dev", "prod", "qa"];
    const steps = { ...concerned(...stacks), "serf-cluster drift": failed };
    const { jobs, done } = await run("drift.yml", nightly, { steps });
    expect(jobs).toEqual(["stacks", ...stacks.map((stack) => `drift (${stack}): failure`)]);
    expect(done.some(({ step }) => step.run?.includes("driftIssue"))).toBe(false);
  });
});
