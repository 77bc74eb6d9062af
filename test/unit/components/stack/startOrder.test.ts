import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { StartOrder } from "../../../../components/stack/startOrder.ts";
import type { GroupApp } from "../../../../lib/apps/plan/groupApps.ts";
import { planReleases } from "../../../../lib/apps/plan/releases.ts";
import { randomNumbers } from "../../../support/random.ts";

interface Group {
  readonly name: string;
  readonly isApp: boolean;
  readonly isBroken: boolean;
  readonly after: readonly string[];
}

/** Each group may start after any of the previous ones. */
function randomGroups(random: () => number): Group[] {
  const names = ["a", "b", "c", "d", "e", "f", "g", "h"];
  return names.map((name, index) => {
    const isApp = random() < 0.5;
    const after = names.slice(0, index).filter(() => random() < 0.25);
    return { name, isApp, isBroken: !isApp && random() < 0.25, after };
  });
}

test("in any stack, exactly the groups start whose after leads to no broken workload, each in its turn", async () => {
  for (let seed = 0; seed < 300; seed++) {
    const groups = randomGroups(randomNumbers(seed));
    const groupNamed = (wanted: string) => groups.find(({ name }) => name === wanted)!;
    const order = new StartOrder({ agents: { joiners: [] }, extension: {} } as never);
    const started: string[] = [];
    const early: string[] = [];
    const start = async (names: readonly string[]) => {
      const needed = names.flatMap((name) => groupNamed(name).after);
      early.push(...needed.filter((name) => !names.includes(name) && !started.includes(name)));
      await Promise.resolve();
      if (names.some((name) => groupNamed(name).isBroken)) throw new pulumi.RunError("broken");
      started.push(...names);
    };

    const apps = groups.filter(({ isApp }) => isApp);
    const planned = apps.map(({ name, after }) => ({ group: name, app: { after } }) as GroupApp);
    for (const { apps, after } of planReleases(planned)) {
      const starts = apps.map(({ group }) => group);
      void order.run({ starts, after }, () => start(starts));
    }
    for (const { name, after } of groups.filter(({ isApp }) => !isApp))
      void order.run({ starts: [name], after }, () => start([name]));
    const hasFailed = await order.finish().then(
      () => false,
      () => true,
    );

    const canStart = ({ isBroken, after }: Group): boolean =>
      !isBroken && after.map(groupNamed).every(canStart);
    expect({ started: started.sort(), early, hasFailed }, `seed ${seed}`).toEqual({
      started: groups.filter(canStart).map(({ name }) => name),
      early: [],
      hasFailed: groups.some(({ isBroken }) => isBroken),
    });
  }
});
