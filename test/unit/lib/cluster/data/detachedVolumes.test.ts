// A user changes a group at random, follows the advice of refusals, and never removes a line unless told to.
// The invariant: no container starts on other data than its predecessor has left, unless this change adds a line.
import { expect, test } from "vitest";
import { randomNumbers } from "../../../../support/random.ts";
import {
  DataModel,
  imageFolder,
  type Run,
  type Settings,
} from "../../../support/walk/dataModel.ts";

const folders = [imageFolder, "/x"];

/** Undefined if the errors do not say what to do with `detachedVolumes`. */
function advised(settings: Settings, errors: readonly string[]): Settings | undefined {
  const text = errors.join("\n");
  const added = [...text.matchAll(/`detachedVolumes: \{ (\S+): (\S+) \}`/g)];
  const removed = [...text.matchAll(/detachedVolumes has (\S+),/g)].map(([, key]) => key);
  if (added.length + removed.length === 0) return undefined;
  const kept = Object.entries(settings.detachedVolumes).filter(([key]) => !removed.includes(key));
  const entries = [...kept, ...added.map(([, key, path]) => [key!, path!] as const)];
  return { ...settings, detachedVolumes: Object.fromEntries(entries) };
}

/** Data may move to another folder, if its own has no volume any more. */
function continues({ left }: Run, { found }: Run): boolean {
  return [...left].every(([path, content]) =>
    found.has(path) ? found.get(path) === content : [...found.values()].includes(content),
  );
}

test.each([1, 2, 3])(
  "data is left behind only by the change that adds a line (seed %i)",
  async (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
    const counts = { kept: 0, confirmed: 0, destroyed: 0, deleted: 0, restored: 0, stale: 0 };
    for (let round = 0; round < 40; round++) {
      const site = new DataModel();
      let settings: Settings = {
        kind: pick(["app", "workload"]),
        group: "db",
        engine: "a",
        volumes: {},
        detachedVolumes: {},
      };
      let before = (await site.up(settings)) as Run;
      const history: unknown[] = [];
      for (let step = 0; step < 8; step++) {
        const incident = pick(["none", "none", "container", "volumes", "volumes"] as const);
        if (incident === "container") site.removeContainer();
        if (incident === "volumes") {
          // A prune follows a lower count, and other `up`s may follow the prune.
          const isPruned = random() < 0.3;
          if (isPruned) await site.scaleDown(settings);
          site.deleteVolumes(() => random() < 0.7);
          if (random() < 0.3) site.look();
          if (isPruned && random() < 0.5) await site.scaleDown(settings);
        }
        // A stack that is destroyed without its volumes starts afresh.
        const reset = pick(["none", "refresh", incident === "volumes" ? "none" : "destroy"]);
        if (reset === "refresh") site.refresh();
        if (reset === "destroy") await site.destroy();
        const volumes = Object.fromEntries(
          folders.flatMap((path) => (random() < 0.6 ? [[pick(["data", "rows", "x"]), path]] : [])),
        );
        const change = pick<Partial<Settings>>([
          {},
          { volumes },
          { volumes },
          { group: pick(["db", "store", "kv"]) },
          { engine: pick(["a", "b"]) },
          { kind: pick(["app", "workload"]) },
        ]);
        let wanted: Settings | undefined = { ...settings, ...change };
        let result = await site.up(wanted);
        const errors: string[] = [];
        const restores = incident === "volumes" && random() < 0.4;
        if (restores && Array.isArray(result)) {
          site.restore();
          result = await site.up(wanted);
          counts.restored++;
        }
        for (let attempt = 0; Array.isArray(result) && wanted && attempt < 4; attempt++) {
          errors.push(...result);
          wanted = advised(wanted, result);
          if (wanted) result = await site.up(wanted);
        }
        history.push({ incident, reset, restores, wanted });
        if (Array.isArray(result)) break;
        const [text, trail] = [
          errors.join(),
          history.map((step) => JSON.stringify(step)).join("\n"),
        ];
        const isKept = continues(before, result);
        expect(isKept || text.includes("`detachedVolumes:"), trail).toBe(true);
        // Without a container, an error names the first folder of a volume that has moved.
        const isIntact = incident === "none" && reset !== "destroy";
        if (isIntact && before.left.has(imageFolder) && !result.found.has(imageFolder))
          expect(text, trail).toContain("/data loses its files");
        counts[isKept ? "kept" : "confirmed"]++;
        if (reset === "destroy") counts.destroyed++;
        if (text.includes("has been deleted")) counts.deleted++;
        if (text.includes("with the older data")) counts.stale++;
        [settings, before] = [wanted!, result];
      }
      await site.destroy(true);
      expect(await site.up({ ...settings, detachedVolumes: {} })).toHaveProperty("found");
    }
    expect(Math.min(counts.kept, counts.confirmed, counts.destroyed)).toBeGreaterThan(50);
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(5);
  },
);
