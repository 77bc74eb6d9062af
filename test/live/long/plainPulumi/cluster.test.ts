import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { runningAgents } from "../../../../lib/serf/stackAgent.ts";
import { docker } from "../../../support/docker.ts";
import { signalsDuring } from "../../support/engineEvents.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { atOnce, containerUrn, PlainPulumi } from "../../support/plainPulumi.ts";
import { containersOf, fieldOf, remainsOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// A cluster without apps under Pulumi's own commands. The tests run in order.

const stack = "e2e-plain-cluster";
const [prefix, seed] = [`serf-${stack}`, `serf-${stack}-seed`];
const project = projectWith({ [stack]: { joiners: 2, maxUnavailable: 1 } }, { isUp: false });
const pulumi = new PlainPulumi(project, stack);

beforeAll(() => pulumi.select());

async function expectNothingLeft(): Promise<void> {
  expect(await remainsOf(stack)).toEqual([]);
  expect(runningAgents(`${prefix}-host`)).toEqual([]);
}

test("a new seed replaces no joiner, and does not restart the host agent", async () => {
  await pulumi.succeed("up", ...atOnce);
  const [{ [seed]: before, ...joiners }, host] = [
    await containersOf(stack),
    project.hostAgentPid(stack),
  ];
  await pulumi.succeed("up", "--replace", containerUrn("seed"), "--yes");
  const { [seed]: after, ...joinersAfter } = await containersOf(stack);
  expect(after).not.toBe(before);
  expect(joinersAfter).toEqual(joiners);
  expect(project.hostAgentPid(stack)).toBe(host);
});

test("a destroy reports a container that blocks it before removing anything", async () => {
  const guest = `${prefix}-visitor`;
  const image = await fieldOf(seed, "Image");
  const options = ["--detach", "--name", guest, "--network", prefix, "--entrypoint", "sleep"];
  await docker(["run", ...options, image, "1000"]);
  onTestFinished(async () => {
    await docker(["rm", "--force", guest]);
  });
  const before = await containersOf(stack);
  const output = await pulumi.fail("destroy", ...atOnce);
  expect(output).toContain(`\`docker network disconnect ${prefix} ${guest}\``);
  expect(await containersOf(stack)).toEqual(before);
  await pulumi.succeed("preview", "--expect-no-changes");
});

describe("a rolling change", () => {
  const configure = (memory: number) =>
    project.configure(stack, { joiners: 2, maxUnavailable: 1, limits: { memory } });

  test("replaces and counts only the members that are targeted", async () => {
    configure(96);
    const before = await containersOf(stack);
    expect(await pulumi.succeed("refresh", "--run-program", ...atOnce)).not.toContain("replaced");
    expect(await containersOf(stack)).toEqual(before);
    const output = await pulumi.succeed("up", "--target", containerUrn("joiner-2"), ...atOnce);
    const after = await containersOf(stack);
    const replaced = Object.keys(before).filter((name) => after[name] !== before[name]);
    expect(replaced).toEqual([`${prefix}-joiner-2`]);
    expect(new Set(output.match(/\S+ came up; \d+ of \d+/g))).toEqual(
      new Set([`${prefix}-joiner-2 came up; 1 of 3`]),
    );
  });

  test("that replaces the seed last matches its saved plan", async () => {
    await pulumi.succeed("preview", "--save-plan", "plan.json");
    const output = await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
    expect(output).toContain(`${seed} came up; 2 of 2`);
  });

  test("is not reported by a destroy that runs the program", async () => {
    configure(128);
    expect(await pulumi.succeed("destroy", "--run-program", ...atOnce)).not.toContain("replaced");
    await expectNothingLeft();
  });
});

describe("a destroy leaves nothing of a first `up` that was killed", () => {
  const often = { interval: 5, timeout: 120_000 };
  const hostAgents = () => runningAgents(`${prefix}-host`).map(({ pid }) => pid);

  /** @param unrecorded the URN suffix of the resource that the `up` is creating when `reach` returns. */
  async function killAndDestroy(
    unrecorded: string,
    reach: () => Promise<void>,
    afterKill?: () => Promise<unknown>,
  ): Promise<void> {
    project.configure(stack, { joiners: 2 });
    const { child, ended } = pulumi.start("up", ...atOnce);
    await reach();
    // The agent and the writer of its log have sessions of their own, and survive the end of a terminal or of a CI job.
    const writers = await run("pgrep", ["-f", "serf-log agent.log"]).catch(() => "");
    await killTree(child.pid!, [...hostAgents(), ...writers.split("\n").map(Number)]);
    await ended;
    await afterKill?.();
    await pulumi.succeed("cancel", "--yes");
    expect((await pulumi.resources()).filter(({ urn }) => urn.endsWith(unrecorded))).toEqual([]);
    await pulumi.succeed("destroy", ...atOnce);
    await expectNothingLeft();
  }

  test("while it created the network", () =>
    killAndDestroy("/network:Network::network", async () => {
      await expect.poll(() => remainsOf(stack), often).toContain(`network ${prefix}`);
    }));

  test("while the host agent was joining", () =>
    killAndDestroy(
      ":Command::host",
      async () => {
        // The agent cannot join a paused seed, so its command does not finish.
        await expect.poll(() => docker(["pause", seed]), often).toContain(seed);
        await expect.poll(hostAgents, often).toHaveLength(1);
      },
      async () => {
        expect(hostAgents()).toHaveLength(1);
        await docker(["unpause", seed]);
      },
    ));

  // `engine/cluster/leaving.test.ts` has the reasons for which the members leave instead.
  test("and the stack comes up again; a destroy that nobody would notice kills its members", async () => {
    await pulumi.succeed("up", ...atOnce);
    const destroy = () => pulumi.succeed("destroy", ...atOnce);
    expect(await signalsDuring(stack, destroy)).toEqual(["9", "9", "9"]);
    await expectNothingLeft();
  });
});
