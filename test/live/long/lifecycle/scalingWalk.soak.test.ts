import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { containersOf, membersIn, remainsOf, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";

// A seeded random walk that breaks a joiner and then changes the number of joiners. After every `up`:
// - every container sees exactly the declared members as alive, and none as failed;
// - the healthy members that are still declared have kept their containers;
// - a preview shows no changes.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(12);
const random = randomNumbers(randomSeed);
const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;

const stack = "e2e-scaling";
const config = { subnet: "172.31.227.0/24", gossipPort: 17997, rpcPort: 17424, joiners: 4 };
const project = projectWith({ [stack]: config });
const [seed, host] = [`serf-${stack}-seed`, `serf-${stack}-host`];
const joinerNames = (count: number) =>
  Array.from({ length: count }, (_, index) => `serf-${stack}-joiner-${index + 1}`);

const gossipWait = { timeout: 30_000, interval: 500 };

const failures = [["kill"], ["stop"], ["rm", "--force"]];

async function viewOf(container: string) {
  const members = await membersIn(container);
  return { alive: withStatus(members, "alive").sort(), failed: withStatus(members, "failed") };
}

const commands: Readonly<Record<string, (broken: string) => Promise<unknown>>> = {
  "npm start": () => project.succeed("start", "--stack", stack),
  "pulumi up": async (broken) => {
    // Only `npm start` handles a removed joiner that is still listed as alive; see `announceMissedLeaves`.
    await expect.poll(async () => (await viewOf(seed)).alive, gossipWait).not.toContain(broken);
    await project.succeed("pulumi", "up", "--stack", stack, "--yes", "--skip-preview");
  },
};

/** @param healthy the IDs of the containers that were healthy before the `up`, by name. */
async function expectInvariants(joiners: number, healthy: Map<string, string>): Promise<void> {
  const declared = [seed, ...joinerNames(joiners)].sort();
  const containers = await containersOf(stack);
  expect(Object.keys(containers).sort()).toEqual(declared);
  for (const name of declared) {
    await expect
      .poll(() => viewOf(name), { ...gossipWait, message: `as seen by ${name}` })
      .toEqual({ alive: [host, ...declared].sort(), failed: [] });
    if (healthy.has(name)) expect(containers[name], name).toBe(healthy.get(name));
  }
  await project.expectNoChange(stack);
}

test(
  `${steps} random steps keep the invariants (SERF_RANDOM_SEED=${randomSeed})`,
  { timeout: steps * 120_000 },
  async () => {
    let { joiners } = config;
    for (let step = 1; step <= steps; step++) {
      // Scaling down removes the highest indices, so a failure of these joiners often coincides with their removal.
      const broken = pick(joinerNames(joiners).slice(-2));
      const failure = pick(failures);
      const [command, up] = pick(Object.entries(commands));
      joiners = pick([1, 2, 3, 4, 5]);
      console.log(
        `${step}: docker ${failure.join(" ")} ${broken}, ${command} with ${joiners} joiners`,
      );

      const healthy = new Map(Object.entries(await containersOf(stack)));
      healthy.delete(broken);
      await docker([...failure, broken]);
      project.configure(stack, { ...config, joiners });
      await up(broken);
      await expectInvariants(joiners, healthy);
    }
  },
);

test("a stop leaves nothing behind", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
