import { expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { Cluster, measure, whyFailuresUnavailable } from "./cluster.ts";
import { randomNumbers } from "../../../support/random.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { walkSteps } from "../../support/walks.ts";

const kills = walkSteps(10);

/** Every this many kills, the `up` creates the stack from nothing; the others change an existing one. */
const untilNothing = 4;

/** The assumed duration of an `up` in seconds, until a longer one was measured. */
const shortest = 4;

describeUnless(whyFailuresUnavailable(), "up", () => {
  const place = { subnet: "172.31.242.0/24", gossipPort: 18402, rpcPort: 18422 };
  const cluster = new Cluster("e2e-fault-up", place, 2);
  const { stack, project } = cluster;
  // Switching between the two adds or removes a member, replaces the others, and changes the tags of all.
  const changes = [
    { joiners: 2, limits: { memory: 128 }, tags: { color: "red" } },
    { joiners: 3, limits: { memory: 160 }, tags: { color: "blue" } },
  ] as const;

  test.each([
    ["the whole process group", -1],
    ["the command alone", 1],
  ])("an interrupt of %s lets an `up` exit cleanly", async (_, sign) => {
    await project.succeed("stop", "--stack", stack);
    project.hasGroups = true;
    const running = project.start("start", "--stack", stack);
    await expect.poll(() => containersOf(stack), { timeout: 180_000 }).not.toEqual({});
    process.kill(sign * running.child.pid!, "SIGINT");
    const { code, output } = await running.ended;
    project.hasGroups = false;
    expect(code, output).not.toBe(0);
    const exported = await project.succeed("pulumi", "stack", "export", "--stack", stack);
    const { deployment } = JSON.parse(exported) as { deployment: { pending_operations?: unknown } };
    expect(deployment.pending_operations ?? []).toEqual([]);
    await cluster.up();
    await cluster.expectNoChange();
  });

  const seed = Number(process.env["SERF_RANDOM_SEED"] ?? Date.now() % 1_000_000);

  test(`\`up\` is killed at ${kills} random moments (SERF_RANDOM_SEED=${seed})`, async () => {
    const random = randomNumbers(seed);
    let duration = shortest;
    let killed = 0;
    for (let turn = 0; killed < kills; turn += 1) {
      if (turn % untilNothing === 0) {
        await project.succeed("stop", "--stack", stack);
        expect(await remainsOf(stack)).toEqual([]);
      }
      const { joiners, ...others } = changes[turn % changes.length]!;
      cluster.configure(joiners, others);
      const moment = random() * duration;
      const running = project.start("start", "--stack", stack);
      const isOver = await Promise.race([running.ended, pause(moment * 1000)]);
      if (isOver !== undefined) continue;
      await killTree(running.child.pid!);
      const { code, output } = await running.ended;
      expect(code, output).not.toBe(0);
      killed += 1;
      console.log(`Kill ${killed}: after ${moment.toFixed(1)} s of ${duration.toFixed(1)} s.`);
      await measure("upKilled", cluster, async () => {
        const began = Date.now();
        await cluster.up();
        duration = Math.max(duration, (Date.now() - began) / 1000);
      });
      await cluster.expectNoChange();
    }
  });
});
