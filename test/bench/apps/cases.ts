import { docker, pause, run } from "../../../lib/host/run.ts";
import type { AppContender } from "./contender.ts";
import type { Version } from "./place.ts";

/** What happens while requests arrive. */
export interface Case {
  readonly name: string;
  /** What runs before it. */
  readonly from: readonly [count: number, version: Version];
  readonly work: (contender: AppContender) => Promise<unknown>;
}

export const cases: readonly Case[] = [
  {
    name: "another version of 1 instance",
    from: [1, "first"],
    work: ({ deploy }) => deploy(1, "second"),
  },
  {
    name: "another version of 3 instances",
    from: [3, "first"],
    work: ({ deploy }) => deploy(3, "second"),
  },
  {
    name: "3 to 6 to 1 instances",
    from: [3, "second"],
    work: async ({ deploy }) => {
      await deploy(6, "second");
      await deploy(1, "second");
    },
  },
  {
    name: "a version that does not start",
    from: [3, "first"],
    work: async ({ deploy }) => {
      const isRefused = await deploy(3, "broken").then(
        () => false,
        () => true,
      );
      if (!isRefused) throw new Error("The deployment ended as if all were well");
    },
  },
  { name: "an instance is killed", from: [3, "first"], work: ({ instances }) => crash(instances) },
  { name: "an instance hangs for 20 s", from: [3, "first"], work: hang },
  {
    name: "the balancer is restarted",
    from: [3, "first"],
    work: async ({ balancer }) => docker(["restart", await balancer()], 60_000),
  },
  {
    name: "the balancer is replaced",
    from: [3, "first"],
    work: ({ renewBalancer }) => renewBalancer(),
  },
  {
    name: "the balancer is killed",
    from: [3, "first"],
    work: ({ balancer }) => crash(async () => [await balancer()]),
  },
  {
    name: "another version of 10 instances",
    from: [10, "first"],
    work: ({ deploy }) => deploy(10, "second"),
  },
];

/** Kills the processes of a container, and waits until as many run as before. */
async function crash(containers: AppContender["instances"]): Promise<void> {
  const before = await containers();
  const state = "{{.State.Pid}}";
  const pid = (await docker(["inspect", "--format", state, before[0]!])).trim();
  // Not through the Docker engine, which would treat that as an intentional stop and not restart the container.
  await run("kill", ["-KILL", pid]);
  await pause(500);
  const areBack = async () => (await containers().catch(() => [])).length >= before.length;
  while (!(await areBack())) await pause(100);
}

async function hang({ instances }: AppContender): Promise<void> {
  const [instance] = await instances();
  await docker(["pause", instance!]);
  await pause(20_000);
  // A Swarm has replaced it by then.
  await docker(["unpause", instance!]).catch(() => undefined);
}
