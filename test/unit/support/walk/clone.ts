/** A clone of the project, with an in-memory Pulumi that applies the program's decisions to an in-memory engine. */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { vi } from "vitest";
import { destroy } from "../../../../cli/stop/destroy.ts";
import { removeLost } from "../../../../cli/stop/lostState.ts";
import { refuseProtected } from "../../../../cli/stop/destroyChecks.ts";
import { type StackSettings, stackSettings } from "../../../../cli/stack/settings.ts";
import { noState } from "../../../../cli/stack/state.ts";
import { backendToRecord } from "../../../../components/runtime/identity.ts";
import { removeUnrecordedObjects } from "../../../../components/planning/reconcile.ts";
import { takenNames } from "../../../../lib/cluster/preflight/takenNames.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { EngineError, type EngineRequest } from "../../../../lib/docker/api.ts";
import type { Engine } from "../../../../lib/docker/engine.ts";
import { readInventories } from "../../../../lib/docker/inventory.ts";
import { labelList, type Labels, labelsOf, type Owner } from "../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import type { RecordedResource } from "../../../../lib/naming/resourceTypes.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { onlyEngine } from "../engines.ts";
import { planInput } from "../planInput.ts";
import { urnOf } from "../urns.ts";
import type { EngineModel, Kind, Thing } from "./engineModel.ts";

// The user running the tests may have a stack of the same name, whose agent must keep running.
vi.mock("../../../../lib/serf/process.ts", async (original) => ({
  ...(await original<object>()),
  readRunningAgent: () => undefined,
}));
vi.mock("../../../../lib/serf/stackAgent.ts", () => ({
  abandonedAgents: () => [],
  findAgents: () => Promise.resolve([]),
}));

export const stack = "dev";
const names = namesOf("serf", stack);

/** What `reconcile` does on a single engine. */
async function removeUnrecorded(engine: Engine, owner: Owner) {
  const engines = [engine] as const;
  const found = { engines, inventory: await readInventories(engines, owner), services: [] };
  const wanted = { owner, recorded: readRecordedState([]) };
  return await removeUnrecordedObjects(wanted, found, { mayChange: true, isDestroy: false });
}

/** The volume of an app. */
const appData = `${names.prefix}-web-1-files`;

/** A stack's state in a backend. */
export interface State {
  backend: string;
  resources: RecordedResource[];
}

/** The engine that holds a state's Docker objects. */
const engines = new WeakMap<State, EngineModel>();

/** The outcome of an `up`; the number is how many objects it creates first. */
export type Fate = { readonly kind: "done" | "failed" | "killed"; readonly made: number };

export class Clone {
  joiners = 2;
  retainData = false;
  protect = false;
  /** Whether the clone runs the version that predates identities. */
  isFormer = false;
  engine: EngineModel;
  backend: string;
  /** The state of the stack in each backend. */
  readonly states: Map<string, State>;

  constructor(engine: EngineModel, backend: string, states: Map<string, State>) {
    this.engine = engine;
    this.backend = backend;
    this.states = states;
  }

  get state(): State | undefined {
    return this.states.get(this.backend);
  }

  get settings(): StackSettings {
    const { retainData, protect } = this;
    return stackSettings({
      "serf:retainData": { value: String(retainData), secret: false },
      "serf:protect": { value: String(protect), secret: false },
    });
  }

  /**
   * Simulates `pulumi up`: inspects the engine, fails on conflicts, then creates missing objects and removes unwanted
   * ones.
   *
   * @returns whether all steps completed.
   */
  async up(outcome: Fate): Promise<boolean> {
    const state = this.state ?? { backend: this.backend, resources: [] };
    this.states.set(this.backend, state);
    this.#recordProvider(state);
    const { labels, recorded } = this.#owner(state);
    // As `refuseOtherEngine`.
    if (recorded.size > 0 && engines.get(state) !== this.engine) return false;
    engines.set(state, this.engine);
    if (!(await this.#isFree({ labels, recorded }))) return false;
    const wanted = this.#wanted(labels);
    this.#replaceLease(state, wanted[0]!);
    let { made } = outcome;
    for (const thing of wanted) {
      if (state.resources.some(({ id }) => id === this.#idOf(thing))) continue;
      if (made-- === 0 && outcome.kind === "failed") return false;
      this.engine.create({ ...thing, maker: state });
      if (made < 0 && outcome.kind === "killed") return false;
      state.resources.push(this.#recordOf(thing));
    }
    const isWanted = ({ inputs }: RecordedResource) =>
      wanted.some(({ name }) => name === inputs?.["name"]);
    for (const resource of state.resources.filter((resource) =>
      resource.type.startsWith("docker:"),
    )) {
      if (!isWanted(resource)) this.#delete(state, resource);
    }
    state.resources = state.resources.map((resource) => ({
      ...resource,
      protect: resource.urn.endsWith("protection") && this.protect,
      ...(resource.id === names.volumes.data && { retainOnDelete: this.retainData }),
      // The released version removed it with the stack.
      ...(resource.id === appData && { retainOnDelete: !this.isFormer || this.retainData }),
    }));
    return true;
  }

  /** Labels cannot be changed. */
  #replaceLease(state: State, { name, labels }: Omit<Thing, "maker">): void {
    const previous = state.resources.find(({ inputs }) => inputs?.["name"] === name);
    const isSame = isDeepStrictEqual(previous?.inputs?.["labels"], labelList(labels));
    if (previous !== undefined && !isSame) this.#delete(state, previous);
  }

  /** As the documents say: imports the state into another backend, brings the stack up there, and forgets it here. */
  async moveState(backend: string): Promise<void> {
    const [previous, { state }] = [this.backend, this];
    if (state === undefined || this.states.has(backend)) return;
    this.#useBackend(state, backend);
    // A rejected `up`, including one on another engine, aborts the move.
    const isDone = await this.up({ kind: "done", made: 0 });
    if (!isDone) this.#useBackend(state, previous);
    this.states.delete(isDone ? previous : backend);
    // In the next terminal the variable is missing.
    this.backend = previous;
  }

  #useBackend(state: State, backend: string): void {
    this.backend = backend;
    this.states.set(backend, state);
    state.backend = backend;
  }

  /** The program's preflight checks. The previous version only runs on an engine that does not have the stack. */
  async #isFree(owner: Owner): Promise<boolean> {
    if (this.isFormer) return this.engine.things.every(({ id }) => owner.recorded.has(id));
    const inventory = await removeUnrecorded(this.#docker, owner);
    const settings = parseSettings(
      { joiners: String(this.joiners), retainData: String(this.retainData) },
      { stack, platform: "linux", handlerFiles: [{ name: "load", isExecutable: true }] },
    );
    return (
      takenNames({ ...planInput(settings, names), owner }, { ...inventory, wantedImages: [] })
        .length === 0
    );
  }

  /** As `pulumi destroy`, which knows nothing but the state. */
  destroy(): number {
    const state = this.state!;
    if (state.resources.some(({ protect }) => protect)) return 255;
    try {
      for (const resource of state.resources.toReversed()) this.#delete(state, resource);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return 255;
    }
    return 0;
  }

  /** As `npm stop`. */
  async stop(yes: boolean, removesData = false): Promise<void> {
    const resources = this.state?.resources ?? [];
    const env = { PULUMI_BACKEND_URL: this.backend };
    const engine = this.#docker;
    const place = {
      ...noState,
      engine,
      engines: [engine] as const,
      stack,
      env,
      settings: this.settings,
      resources,
    };
    refuseProtected(place);
    const isUp = resources.some(({ type }) => type.startsWith("docker:"));
    const isDone = isUp
      ? (await destroy(place, removesData)) === 0
      : await removeLost(place, { yes, removesData, states: [] });
    if (!isDone) return;
    this.states.delete(this.backend);
  }

  /** What the program does in a destroy, before the rest is destroyed. */
  async clear(): Promise<void> {
    await removeUnrecorded(this.#docker, this.#owner(this.state!));
  }

  /** The clone's engine, as the product's code receives it. */
  get #docker(): Engine {
    const request = (request: EngineRequest) =>
      Promise.resolve().then(() => this.engine.answer(request));
    return { ...onlyEngine, client: { ...onlyEngine.client, request } };
  }

  #owner({ resources }: State): Owner {
    const { stack: named, identity, ids } = readRecordedState(resources);
    const provider = resources.find(({ urn }) => urn.endsWith("default-engine"))?.id;
    const isFormer = this.isFormer || (named !== undefined && identity === undefined);
    const state = isFormer ? undefined : (identity ?? provider);
    return { labels: labelsOf("serf", stack, state), recorded: ids };
  }

  #recordProvider({ resources }: State): void {
    if (resources.length > 0) return;
    const type = "pulumi:providers:docker";
    resources.push({ urn: urnOf(type, "default-engine"), type, id: randomUUID() });
    resources.push({
      urn: urnOf("serf:cluster:Protection", "protection"),
      type: "serf:cluster:Protection",
    });
  }

  /** In the order in which Pulumi creates them. */
  #wanted(labels: Labels): Omit<Thing, "maker">[] {
    const network = this.state!.resources.find(({ type }) => type.includes("network"))?.id;
    const thing = (kind: Kind, name: string, more: object = {}) => ({
      kind,
      name,
      id: kind === "volume" ? name : randomUUID(),
      labels: { ...labels, ...more },
    });
    const env = { PULUMI_BACKEND_URL: this.backend };
    const backend = backendToRecord({ labels }, readRecordedState(this.state!.resources), env);
    const lease = { "serf.owner": "anna", ...(backend && { "serf.backend": backend }) };
    const net = thing("network", names.network);
    const member = (name: string, role: string) => ({
      ...thing("container", name, { "serf.role": role }),
      network: network ?? net.id,
    });
    return [
      thing("volume", names.ownership, this.isFormer ? { "serf.owner": "anna" } : lease),
      net,
      thing("volume", names.volumes.config),
      thing("volume", names.volumes.data),
      thing("volume", appData),
      member(names.seed, "seed"),
      ...Array.from({ length: this.joiners }, (_, index) =>
        member(`${names.prefix}-joiner-${index + 1}`, "joiner"),
      ),
    ];
  }

  /** The ID that the state records for the object with this name. */
  #idOf({ kind, name, id }: Omit<Thing, "maker">): string {
    const recorded = this.state!.resources.find(
      ({ type, inputs }) => type.includes(kind) && inputs?.["name"] === name,
    );
    return recorded?.id ?? id;
  }

  #recordOf({ kind, id, name, labels }: Omit<Thing, "maker">): RecordedResource {
    const type = `docker:index/${kind}:${kind[0]!.toUpperCase()}${kind.slice(1)}`;
    const inputs = { name, labels: labelList(labels) };
    // An existing volume keeps its labels.
    const found = this.engine.things.find(
      (object) => object.kind === kind && object.name === name,
    )!;
    const outputs = { ...inputs, id, labels: labelList(found.labels) };
    return { urn: urnOf(type, name), type, id, inputs, outputs };
  }

  #delete(state: State, { urn, type, id = "", retainOnDelete }: RecordedResource): void {
    const kind = /^docker:index\/(\w+):/.exec(type)?.[1] as Kind | undefined;
    const isThere = this.engine.things.some((object) => object.kind === kind && object.id === id);
    if (kind !== undefined && isThere && !retainOnDelete) this.engine.remove(kind, id);
    state.resources = state.resources.filter((resource) => resource.urn !== urn);
  }
}
