import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { atOnce, containerUrn } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";
import { PartialRuns } from "./partialRuns.ts";

// The tests run in order.

const stack = "e2e-plain-partial";
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });
const pulumi = new PartialRuns(project, stack);

beforeAll(() => pulumi.select());

test("a first `up` that creates no member names none", async () => {
  await pulumi.succeed("up", "--target", "**::cleanup", ...atOnce);
  expect(await pulumi.named()).toEqual({ seed: [], joiners: [], host: [], members: [] });
  await pulumi.expectConvergence(["seed", "joiner-1", "host"]);
});

test("with `--exclude-dependents` of a new joiner the other is created, and the outputs name what exists", async () => {
  project.configure(stack, { joiners: 3 });
  await pulumi.succeed(
    "up",
    "--exclude",
    containerUrn("joiner-3"),
    "--exclude-dependents",
    "--yes",
  );
  const joiners = ["joiner-1", "joiner-2"];
  const members = ["host", ...joiners, "seed"];
  expect(await pulumi.existing()).toEqual(members);
  expect(await pulumi.named()).toEqual({ seed: ["seed"], joiners, host: ["host"], members });
  await pulumi.expectConvergence([...members, "joiner-3"]);
});

test("a joiner that `--target` may remove is in no output", async () => {
  project.configure(stack, { joiners: 2 });
  await pulumi.succeed(
    "up",
    "--target",
    containerUrn("joiner-3"),
    "--target-dependents",
    ...atOnce,
  );
  expect(Object.values(await pulumi.named()).flat()).not.toContain("joiner-3");
  await pulumi.expectConvergence(["seed", "joiner-1", "joiner-2", "host"]);
});

test("`--replace` of the convergence check runs it", async () => {
  const seed = `serf-${stack}-seed`;
  await docker(["exec", seed, "serf", "tags", "-set", "mark=1"]);
  await pulumi.succeed("up", "--replace", "**:Command::convergence", ...atOnce);
  expect(await pulumi.succeed("stack", "output", "members")).toContain('"mark"');
});
