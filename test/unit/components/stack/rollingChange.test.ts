import * as pulumi from "@pulumi/pulumi";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { planRollingChange, RollingChange } from "../../../../components/stack/rollingChange.ts";
import type { PresentMember, RolloutView } from "../../../../lib/cluster/membership/rollout.ts";
import { watch } from "../../../../lib/cluster/membership/watch.ts";
import type { ChangedMembers } from "../../../../lib/cluster/changes/rolling.ts";
import { Generations } from "../../../../lib/cluster/observe/generations.ts";
import { planAgents } from "../../../../lib/cluster/plan/agents.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { storedEngines } from "../../../../lib/docker/storedEngines.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { emptyInventory } from "../../support/inventory.ts";
import { planInput } from "../../support/planInput.ts";
import { place } from "../../support/settings.ts";

vi.mock("../../../../lib/cluster/membership/watch.ts", () => ({ watch: vi.fn() }));

const engine = new FakeEngine();

const moment = () => new Promise((resolve) => setTimeout(resolve, 1));

/** What a member's replacement does. */
type Fate = "comes up" | "ends again and again" | "never answers";

/** A simulated cluster whose members are replaced in their rollout slots. */
class FakeCluster {
  /** The members that were taken down, in order. */
  readonly taken: string[] = [];
  /** The most members that were down at the same time. */
  mostDown = 0;
  readonly #fates: Readonly<Record<string, Fate>>;
  readonly #up: Set<string>;
  readonly #names: readonly string[];
  readonly #broken: ReadonlySet<string>;

  /** @param broken members that are unresponsive until they are replaced. */
  constructor(
    names: readonly string[],
    {
      fates = {},
      broken = [],
      absent = [],
    }: {
      readonly fates?: Readonly<Record<string, Fate>>;
      readonly broken?: readonly string[];
      readonly absent?: readonly string[];
    } = {},
  ) {
    this.#names = names;
    this.#fates = fates;
    this.#broken = new Set(broken);
    this.#up = new Set(names.filter((name) => !broken.includes(name) && !absent.includes(name)));
    vi.mocked(watch).mockImplementation(async (_, __, decide) => {
      for (let views = 0; views < 30; views++) {
        const decision = await decide(this.#scene());
        if (decision !== undefined) return decision;
        await moment();
      }
      return undefined;
    });
    engine.containers = [];
    for (const name of names) {
      const restarts = fates[name] === "ends again and again" ? 3 : 0;
      engine.addContainer(name, { restarts, log: `log of ${name}` });
    }
  }

  #scene(): RolloutView {
    const present = this.#names.map((name): PresentMember => ({
      name,
      address: `of ${name}`,
      isRunning: this.#up.has(name) || this.#broken.has(name),
    }));
    const seen = new Map(
      this.#names.map((name) => [
        name,
        { status: this.#up.has(name) ? ("alive" as const) : ("failed" as const) },
      ]),
    );
    return { present, views: [...this.#up].map((viewer) => ({ viewer, seen })) };
  }

  /** Creates and replaces members as Pulumi does, each in its rollout slot. */
  play(change: RollingChange, { fresh, replaced }: ChangedMembers): void {
    for (const name of fresh) void this.#make(change, name);
    for (const name of replaced.flat()) {
      const replace = async () => {
        await change.slotOf(name).ready;
        this.taken.push(name);
        this.#up.delete(name);
        this.#countDown();
        await this.#make(change, name);
      };
      void replace();
    }
  }

  #countDown(): void {
    const down = this.#names.filter((name) => !this.#up.has(name));
    this.mostDown = Math.max(this.mostDown, down.length);
  }

  async #make(change: RollingChange, name: string): Promise<void> {
    await moment();
    const outcome = this.#fates[name] ?? "comes up";
    if (outcome === "comes up") this.#up.add(name);
    change.slotOf(name).report(Promise.resolve(true));
  }
}

const names = ["a", "b", "c", "d", "e", "seed", "host"];

const rolling = (maxUnavailable: number) => ({
  labels: { "serf.project": "serf", "serf.stack": "test" },
  maxUnavailable,
  timeout: 9,
  seed: { name: "seed", address: "10.9.0.2" },
  engines: [engine] as const,
  agents: names,
  serial: [],
});

function begin(maxUnavailable: number, members: ChangedMembers, cluster: FakeCluster) {
  const change = new RollingChange(rolling(maxUnavailable), members);
  cluster.play(change, members);
  return change;
}

beforeEach(() => {
  vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.mocked(watch).mockReset();
});

describe("a rolling change", () => {
  test("does not inspect the cluster when no member is replaced", async () => {
    const members = { fresh: ["a"], replaced: [[]] };
    await begin(1, members, new FakeCluster(names, { absent: ["a"] })).run();
    expect(watch).not.toHaveBeenCalled();
  });

  test.each([1, 2, 3])("never takes down more than %d at once", async (most) => {
    const cluster = new FakeCluster(names);
    const members = { fresh: [], replaced: [["a", "b", "c", "d", "e", "seed"], ["host"]] };
    await begin(most, members, cluster).run();
    expect(cluster.mostDown).toBe(most);
    expect(cluster.taken).toEqual(["a", "b", "c", "d", "e", "seed", "host"]);
  });

  test("creates new members first, without waiting, also while one is down that is replaced later", async () => {
    const cluster = new FakeCluster(names, { absent: ["d"], broken: ["c"] });
    const change = begin(1, { fresh: ["d"], replaced: [["a", "c"]] }, cluster);
    expect(change.slotOf("d").ready).toBeUndefined();
    expect(change.slotOf("a").ready).toBeInstanceOf(Promise);
    await change.run();
    expect(cluster.taken).toEqual(["c", "a"]);
  });

  test("touches no other member when a new one does not come up", async () => {
    const cluster = new FakeCluster(names, { absent: ["d"], fates: { d: "never answers" } });
    const change = begin(1, { fresh: ["d"], replaced: [["a"]] }, cluster);
    await expect(change.run()).rejects.toThrow(/0 of 1 member was replaced .*\nd did not come up/s);
    expect(cluster.taken).toEqual([]);
  });

  test("stops at a member that does not come up, and shows its log", async () => {
    const cluster = new FakeCluster(names, { fates: { b: "ends again and again" } });
    const change = begin(1, { fresh: [], replaced: [["a", "b", "c"], ["host"]] }, cluster);
    const failure = change.run();
    await expect(failure).rejects.toThrow(pulumi.RunError);
    await expect(failure).rejects.toThrow(
      /^The change has stopped: 1 of 4 members were replaced .*\nb did not come up: its container is not running\.\nIts log ends:\n {2}log of b$/s,
    );
    expect(cluster.taken).toEqual(["a", "b"]);
  });

  test("stops when another member goes down meanwhile", async () => {
    const cluster = new FakeCluster(names);
    const change = begin(1, { fresh: [], replaced: [["a", "b"]] }, cluster);
    const look = vi.mocked(watch).getMockImplementation()!;
    vi.mocked(watch).mockImplementation((rolling, also, decide) =>
      look(rolling, also, ({ present, views }) => {
        const isLost = cluster.taken.includes("a");
        const seen = present.map((member) =>
          member.name === "e" && isLost ? { ...member, isRunning: false } : member,
        );
        return decide({ present: seen, views });
      }),
    );
    await expect(change.run()).rejects.toThrow(
      /^e went down in the meantime\.\nThe change has stopped: 0 of 2/,
    );
    expect(cluster.taken).toEqual(["a"]);
  });

  test("does not start when other members stay down for too long", async () => {
    const cluster = new FakeCluster(names, { broken: ["d"] });
    const change = begin(1, { fresh: [], replaced: [["a", "b"]] }, cluster);
    await expect(change.run()).rejects.toThrow(
      /^a, b were not replaced: d has been down for 9 s, and maxUnavailable is 1\./,
    );
    expect(cluster.taken).toEqual([]);
  });

  test.each([
    [[], []],
    [["b"], ["b came up; 1 of 3 members have been replaced."]],
  ])("counts only the members that Pulumi has changed: %j", async (targets: string[], messages) => {
    new FakeCluster(names, { absent: ["d"] });
    const change = new RollingChange(rolling(2), { fresh: ["d"], replaced: [["a", "b", "c"]] });
    for (const name of ["a", "b", "c", "d"]) {
      const { ready = Promise.resolve(), report } = change.slotOf(name);
      report(ready.then(() => targets.includes(name)));
    }
    await change.run();
    expect(vi.mocked(pulumi.log.info).mock.calls.flat()).toEqual(messages);
  });

  test("starts a stage only after the previous one is done", async () => {
    const cluster = new FakeCluster(names);
    await begin(9, { fresh: [], replaced: [["a", "seed"], ["host"]] }, cluster).run();
    expect(cluster.mostDown).toBe(2);
    expect(cluster.taken).toEqual(["a", "seed", "host"]);
  });
});

test("a rolling change counts the members on a removed engine", async () => {
  const [a, b, c] = ["a", "b", "c"].map((name) => ({ name, host: `tcp://${name}:2375` }));
  const config = {
    maxUnavailable: "1",
    engines: JSON.stringify([a, b]),
    registry: "registry.example:5000/serf",
  };
  const input = planInput(parseSettings(config, place), namesOf("serf", "test"));
  const agents = planAgents(input, readRecordedState([]));
  const { name: seed } = agents.seed;
  const recorded = {
    ...readRecordedState([]),
    engineHosts: [b!, c!],
    containers: new Map([[seed, "1"]]),
  };
  const running = {
    id: seed,
    name: seed,
    isRunning: true,
    labels: { "serf.generation": "1" },
    published: [],
    engine: input.engines[0],
  };
  const generations = new Generations(recorded, {
    inventory: { ...emptyInventory, containers: [running] },
  });
  const owner = { labels: labelsOf("serf", "test"), recorded: new Set<string>() };
  const change = planRollingChange({ ...input, owner, agents }, generations)!;
  for (const { name } of [...agents.joiners, ...agents.hosts])
    change.slotOf(name).report(Promise.resolve(true));
  vi.mocked(watch).mockRejectedValue(new Error("enough"));
  await expect(change.run()).rejects.toThrow("enough");
  expect(storedEngines(vi.mocked(watch).mock.lastCall![0].engines)).toEqual([a, b, c]);
});
