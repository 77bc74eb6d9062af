// A user changes a workload at random, follows the advice of refusals, and never removes a line unless told to.
import { expect, test } from "vitest";
import { dataLosses } from "../../../../../lib/cluster/data/dataGuard.ts";
import { dataFolders } from "../../../../../lib/cluster/data/imageFolders.ts";
import { workloadData } from "../../../../../lib/cluster/data/instanceData.ts";
import { StackData } from "../../../../../lib/cluster/data/stackData.ts";
import type { PlannedMember } from "../../../../../lib/cluster/plan/agents.ts";
import type { FoundLabels, Inventory } from "../../../../../lib/docker/found.ts";
import type { Mount } from "../../../../../lib/docker/mounts.ts";
import { labelList } from "../../../../../lib/naming/labels.ts";
import { appType, containerType, volumeType } from "../../../../../lib/naming/resourceTypes.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { labels } from "../../../support/cluster.ts";
import { imageVolume } from "../../../../../lib/naming/volumes.ts";

const prefix = "serf-test";
/** The image declares the first. */
const folders = ["/data", "/x"];

interface Settings {
  readonly group: string;
  readonly engine: string;
  readonly volumes: Readonly<Record<string, string>>;
  readonly detachedVolumes: Readonly<Record<string, string>>;
}

/** Engines and a state with one member. */
class Site {
  readonly #volumes: { name: string; labels: FoundLabels; engine: { name: string } }[] = [];
  readonly #recorded = new Set<string>();
  #member: (Settings & { readonly mounts: readonly Mount[] }) | undefined;

  destroy(): void {
    this.#member = undefined;
    this.#recorded.clear();
  }

  /** @returns the errors, or else the volume at each folder as `ENGINE NAME`. */
  up(settings: Settings): string[] | Map<string, string> {
    const instance = this.#plan(settings);
    const early = dataLosses(instance);
    const { mounts, losses } = dataFolders(instance, [folders[0]!]);
    if (early.length + losses.length > 0) return early.length > 0 ? early : [...losses];
    const { group, engine } = settings;
    const created = [
      ...instance.declared.map(({ name, path }) => ({
        name,
        labels: { ...labels, "serf.path": path },
      })),
      ...mounts.map((mount) => imageVolume(mount, { ...labels, "serf.group": group })),
    ];
    for (const volume of created) {
      const exists = this.#volumes.some(
        (other) => other.name === volume.name && other.engine.name === engine,
      );
      if (!exists) this.#volumes.push({ ...volume, engine: { name: engine } });
    }
    for (const { name } of instance.declared) this.#recorded.add(name);
    this.#member = { ...settings, mounts: [...instance.declared, ...mounts] };
    return new Map(this.#member.mounts.map(({ path, name }) => [path, `${engine} ${name}`]));
  }

  #plan({ group, engine, ...workload }: Settings) {
    const groups = [{ name: group, count: 1, workload }];
    const inventory = {
      containers: [],
      volumes: this.#volumes,
      otherStates: { volumes: [] },
      foreign: { volumes: [], stackVolumes: [] },
    } as unknown as Inventory;
    const data = new StackData({ labels, groups }, this.#resources(), inventory);
    const name = `${prefix}-${group}-1`;
    const member = { id: `${group}-1`, name, group, engine, container: { workload } };
    const context = { data, names: { prefix }, settings: { groups } };
    return workloadData(context, [member as PlannedMember]).get(name)!;
  }

  #resources() {
    if (this.#member === undefined) return [];
    const { group, engine, mounts } = this.#member;
    const outputs = {
      name: `${prefix}-${group}-1`,
      labels: labelList({ "serf.workload": "db:1", "serf.group": group, "serf.engine": engine }),
      volumes: mounts.map(({ path, name }) => ({ containerPath: path, volumeName: name })),
    };
    const volumes = [...this.#recorded].map((name) => ({
      urn: `${appType}$${volumeType}::${name}`,
      type: volumeType,
      outputs: { name },
    }));
    return [{ urn: "member", type: containerType, outputs }, ...volumes];
  }
}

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

test.each([1, 2, 3, 4, 5])(
  "data is left behind only by the change that adds a line (seed %i)",
  (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;
    const counts = { kept: 0, confirmed: 0, destroyed: 0 };
    for (let round = 0; round < 60; round++) {
      const site = new Site();
      let settings: Settings = { group: "db", engine: "a", volumes: {}, detachedVolumes: {} };
      let used = site.up(settings) as Map<string, string>;
      const history: unknown[] = [];
      for (let step = 0; step < 8; step++) {
        const isDestroyed = random() < 0.3;
        if (isDestroyed) site.destroy();
        const volumes = Object.fromEntries(
          folders.flatMap((path) => (random() < 0.6 ? [[pick(["data", "rows", "x"]), path]] : [])),
        );
        const [group, engine] = [`db${round}x${step}`, `e${step}`];
        const change = pick<Partial<Settings>>([
          {},
          { volumes },
          { volumes },
          { group },
          { engine },
        ]);
        let wanted: Settings | undefined = { ...settings, ...change };
        let result = site.up(wanted);
        const errors: string[] = [];
        for (let attempt = 0; Array.isArray(result) && wanted && attempt < 4; attempt++) {
          errors.push(...result);
          wanted = advised(wanted, result);
          if (wanted) result = site.up(wanted);
        }
        history.push({ isDestroyed, wanted, used: [...used] });
        if (Array.isArray(result)) break;
        const mounted = result;
        const isKept = [...used].every(([path, volume]) =>
          mounted.has(path) ? mounted.get(path) === volume : [...mounted.values()].includes(volume),
        );
        expect(isKept || errors.length > 0, JSON.stringify(history)).toBe(true);
        // After a destroy, an error names the first folder of a volume that has moved.
        if (!isDestroyed && used.has("/data") && !mounted.has("/data"))
          expect(errors.join(), JSON.stringify(history)).toContain("/data loses its files");
        counts[isKept ? "kept" : "confirmed"]++;
        if (isDestroyed) counts.destroyed++;
        [settings, used] = [wanted!, mounted];
      }
    }
    expect(Math.min(...Object.values(counts))).toBeGreaterThan(50);
  },
);
