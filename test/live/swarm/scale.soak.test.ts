import { afterAll, describe, expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { projectWith } from "../support/stack.ts";
import { record } from "../support/recording/record.ts";
import { agentCost, gossipTimes } from "./agentCost.ts";
import { BedStack, bedOf } from "./bedStack.ts";
import type { ScaleKey } from "./scaleRows.ts";
import { deployStack, removeStack } from "./stackDeploy.ts";

// The tests run in order. `npm run test:swarm -- --record` writes what they measure into docs/reference/performance.md.

const noChange = /Resources:\s+\d+ unchanged/;
const ways = ["services", "engines"] as const;
type Way = (typeof ways)[number];

describeUnless(whyHostsUnavailable(), "many members on three engines", () => {
  const bed = bedOf({ engines: 3, managers: 1, entries: 16_384 });
  const project = projectWith({}, { timeout: 900_000 });

  const nameOf = (way: string) => `e2e-${way}`;

  function configure(way: Way, joiners: number): void {
    const place =
      way === "services"
        ? bed.serviceSettings
        : { ...bed.registrySettings, engines: bed.engineSettings };
    project.configure(nameOf(way), { ...place, convergenceTimeout: 300, joiners });
  }

  /** Runs something, and records the seconds that it takes. */
  async function timed<Result>(way: Way, key: ScaleKey, action: () => Promise<Result>) {
    const started = Date.now();
    const result = await action();
    note(way, key, (Date.now() - started) / 1000);
    return result;
  }

  function note(way: Way, key: ScaleKey, value: number): void {
    record("scale", `${key}.${way}`, value);
  }

  /** Scales a stack to a number of joiners. By default, the time to converge is not recorded. */
  async function start(way: Way, joiners: number, key?: ScaleKey): Promise<string> {
    configure(way, joiners);
    const onBed = new BedStack(bed, project, nameOf(way));
    const up = async () => {
      const output = await project.succeed("start", "--stack", nameOf(way));
      // The last removed members may still be leaving.
      await onBed.becomes({ seed: 1, host: 3, joiner: joiners }, 30);
      return output;
    };
    return await (key === undefined ? up() : timed(way, key, up));
  }

  async function preview(way: Way, key: ScaleKey): Promise<void> {
    const preview = () => project.succeed("pulumi", "preview", "--stack", nameOf(way));
    expect(await timed(way, key, preview)).toMatch(noChange);
  }

  /** Records the agents' resource usage, and how fast gossip reaches them. */
  async function cost(way: Way, joiners: number): Promise<void> {
    const { processor, sent, memory } = await agentCost(bed.engines, nameOf(way), 40);
    note(way, "processor", processor);
    note(way, "sent", sent / 1000);
    note(way, "memory", memory);
    const [half, , all] = await gossipTimes(bed.engines[1]!, nameOf(way), joiners + 4);
    note(way, "half", half / 1000);
    note(way, "all", all / 1000);
  }

  describe.each(ways)("as %s", (way) => {
    // A cluster that a failed test leaves running would take the CPU from the next one.
    afterAll(() => project.run("stop", "--stack", nameOf(way), "--yes"));

    test("30 joiners", async () => {
      await start(way, 30);
      expect(await start(way, 30, "secondUp")).toMatch(noChange);
      await preview(way, "preview30");
    });

    test("as docker stack deploy", async () => {
      const label = ["--filter", `label=serf.stack=${nameOf(way)}`];
      // Without --no-trunc there is no digest.
      const format = ["--no-trunc", "--format", "{{.Image}}"];
      const [image] = (await bed.engines[1]!.docker(["ps", ...label, ...format])).split("\n");
      await stop(way);
      try {
        note(way, "deploy", await deployStack(bed, { joiners: 30, image: image! }));
      } finally {
        await removeStack(bed);
      }
      await start(way, 30, "up");
      await stop(way, "destroy");
    });

    test("10, 100 and 10 joiners", async () => {
      await start(way, 10);
      await start(way, 100, "from10To100");
      await preview(way, "preview100");
      await cost(way, 100);
      await start(way, 10, "from100To10");
      await stop(way);
    });
  });

  /** Destroys a stack, leaving nothing on any engine. */
  async function stop(way: Way, key?: ScaleKey): Promise<void> {
    const destroy = () => project.succeed("stop", "--stack", nameOf(way), "--yes");
    await (key === undefined ? destroy() : timed(way, key, destroy));
    const onBed = new BedStack(bed, project, nameOf(way));
    for (const engine of bed.engines) expect(await onBed.remainsOn(engine)).toBe("");
  }
});
