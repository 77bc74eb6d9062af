import { expect, test, vi } from "vitest";
import { destroyVariable } from "../../../../../../lib/cluster/preflight/offline.ts";
import { randomNumbers } from "../../../../../support/random.ts";
import { temporaryFolder } from "../../../../support/temporaryFolder.ts";
import { Clone, type Fate, stack, type State } from "../../../../support/walk/clone.ts";
import { EngineModel, type Thing } from "../../../../support/walk/engineModel.ts";

/** The clone whose command runs. */
const running = vi.hoisted((): { clone?: Clone } => ({}));

vi.mock("@pulumi/pulumi", () => ({
  runtime: { isDryRun: () => false, getMonitor: () => undefined },
  log: { info: () => Promise.resolve() },
}));
vi.mock("../../../../../../cli/pulumi/deploy.ts", () => ({
  deploy: async (_: string, __: string, env: NodeJS.ProcessEnv) => {
    if (env[destroyVariable]) await running.clone!.clear();
    return running.clone!.destroy();
  },
}));
vi.mock("../../../../../../cli/backend/runPulumi.ts", async (original) => ({
  ...(await original<object>()),
  runPulumi: (args: readonly string[], _: unknown, { input = "" } = {}) => {
    const state = running.clone!.state!;
    if (args[1] === "import") Object.assign(state, (JSON.parse(input) as Exported).deployment);
    return Promise.resolve(JSON.stringify({ deployment: state } satisfies Exported));
  },
}));

interface Exported {
  readonly deployment: State;
}

const walks = 1000;
const steps = 14;

/** Two clones with the same stack name, two engines, a backend for each clone and one that both can use. */
class World {
  readonly #random: () => number;
  readonly #engines = [0, 1].map(() => new EngineModel((thing) => this.#check(thing)));
  readonly #clones: readonly Clone[];
  readonly history: string[] = [];
  removals = 0;
  /** What should not have been removed. */
  readonly losses: string[] = [];

  constructor(seed: number) {
    this.#random = randomNumbers(seed);
    const shared = new Map<string, State>();
    this.#clones = ["a", "b"].map((name) => {
      const clone = new Clone(this.#engines[0]!, `file://${temporaryFolder(name)}`, shared);
      clone.isFormer = this.#random() < 0.2;
      return clone;
    });
  }

  async step(): Promise<void> {
    const clone = this.#pick(this.#clones);
    const [name, command] = this.#pick(Object.entries(this.#commands));
    this.history.push(`${clone === this.#clones[0] ? "a" : "b"} ${name}`);
    running.clone = clone;
    // A refusal is only a message for the user; what matters is what the command removed.
    try {
      await command(clone);
    } catch (error) {
      if (!/protected|Nothing was removed/.test(String(error))) throw error;
    }
  }

  readonly #commands: Readonly<Record<string, (clone: Clone) => unknown>> = {
    start: (clone) => clone.up({ kind: "done", made: 0 }),
    "failing start": (clone) => clone.up(this.#outcome("failed")),
    "killed start": (clone) => clone.up(this.#outcome("killed")),
    stop: (clone) => clone.stop(false),
    "stop --yes": (clone) => clone.stop(true),
    "stop --volumes": (clone) => clone.stop(true, true),
    "config set joiners": (clone) => (clone.joiners = this.#pick([0, 1, 3])),
    "config set retainData": (clone) => (clone.retainData = !clone.retainData),
    "config set protect": (clone) => (clone.protect = !clone.protect),
    upgrade: (clone) => (clone.isFormer = false),
    "lose the state": (clone) => clone.states.delete(clone.backend),
    "move the state": (clone) =>
      clone.moveState(`s3://of-${clone === this.#clones[0] ? "a" : "b"}`),
    "use the shared backend": (clone) => (clone.backend = "s3://shared"),
    "use another engine": (clone) => (clone.engine = this.#pick(this.#engines)),
  };

  /**
   * Objects that a state created are removed only by commands on that state or, if the state is lost, in its backend.
   * Nothing that the settings retain is removed. App data is removed only on request, and belongs to the running stack
   * or to the next one.
   */
  #check({ kind, name, maker }: Thing): void {
    const { backend, engine, retainData, protect } = running.clone!;
    const command = this.history.at(-1)!;
    this.removals++;
    const isAppData = name.endsWith("-files");
    const isOthers = engine.of("network").some((item) => item.maker.backend !== backend);
    const isOwn = isAppData ? !isOthers : maker.backend === backend;
    const isKept =
      protect ||
      (retainData && kind === "volume" && /-(data|files)$/.test(name)) ||
      (isAppData && !command.includes("--volumes"));
    if (isOwn && !(isKept && (isAppData || command.includes("stop")))) return;
    this.losses.push(`${kind} ${name}, ${isOwn ? "which is to be kept" : "which is another's"}`);
  }

  #outcome(kind: Fate["kind"]): Fate {
    return { kind, made: Math.floor(this.#random() * 7) };
  }

  #pick<T>(all: readonly T[]): T {
    return all[Math.floor(this.#random() * all.length)]!;
  }
}

test(`in ${walks} random days of two clones with a stack ${stack}, neither loses anything of the other`, async () => {
  vi.spyOn(console, "log").mockReturnValue();
  let removals = 0;
  for (let seed = 1; seed <= walks; seed++) {
    const world = new World(seed);
    for (let step = 0; step < steps && world.losses.length === 0; step++) await world.step();
    expect(world.losses, `walk ${seed}: ${world.history.join(", ")}`).toEqual([]);
    removals += world.removals;
  }
  expect(removals).toBeGreaterThan(walks);
}, 120_000);
