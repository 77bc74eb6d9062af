/** The stacks of a {@link Cluster}. Their commands and the steps of their `up` are the real ones, without Pulumi. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { hasPendingKeyChange } from "../../../../cli/rotateKey/otherChanges.ts";
import { invoke } from "../../../support/invoke.ts";
import "../../../../cli/forget.ts";
import "../../../../cli/rotateKey.ts";
import { runPulumi } from "../../../../cli/backend/runPulumi.ts";
import { readState } from "../../../../cli/stack/state.ts";
import { bringUp } from "../../../../cli/start/up.ts";
import { updateConfigurations } from "../../../../lib/cluster/configuration/configurations.ts";
import { retiredKeyErrors, usedKeys } from "../../../../lib/cluster/preflight/retiredKeys.ts";
import { observeCluster } from "../../../../lib/cluster/observe/observe.ts";
import { sharedClusterErrors } from "../../../../lib/cluster/preflight/advertised.ts";
import { readRecordedState } from "../../../../lib/cluster/state/recorded.ts";
import { listContainers } from "../../../../lib/docker/inventory.ts";
import { UserError } from "../../../../lib/system/errors.ts";
import { stackFileOf } from "../../../../lib/pulumi/projectFiles.ts";
import {
  clusterSecretsType,
  commandType,
  type RecordedResource,
  storageType,
} from "../../../../lib/naming/resourceTypes.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { emptyInventory } from "../inventory.ts";
import { place } from "../settings.ts";
import { temporaryFolder } from "../temporaryFolder.ts";
import { Cluster, type Machine } from "./cluster.ts";

vi.mock(import("../../../../cli/stack/recovery.ts"));
vi.mock(import("../../../../cli/backend/runPulumi.ts"));
vi.mock(import("../../../../cli/start/up.ts"));
vi.mock(import("../../../../cli/rotateKey/otherChanges.ts"));
vi.mock(import("../../../../cli/stack/state.ts"), async (original) => ({
  ...(await original()),
  readState: vi.fn(),
}));
vi.mock(import("../../../../lib/pulumi/projectFiles.ts"), async (original) => ({
  ...(await original()),
  stackFileOf: vi.fn(),
}));
vi.mock(import("../../../../lib/system/run.ts"), async (original) => ({
  ...(await original()),
  pause: (() => Promise.resolve()) as never,
}));

export interface Outcome {
  /** A command that was refused claims to have changed nothing. */
  readonly result: "done" | "refused" | "failed";
  readonly message: string;
}

const printed: string[] = [];

export class Stack {
  readonly machine: Machine;
  /** The key in the state. */
  recordedKey = "";
  /** All keys that the state has had. */
  readonly deployedKeys = new Set<string>();
  /** Runs between the preflight and the first resource. */
  afterPreflight: () => void = () => undefined;
  #lastUp: Outcome | undefined;
  #usedKeys: readonly string[] = [];

  constructor(machine: Machine) {
    this.machine = machine;
  }

  /** The configured key. */
  get key(): string {
    return readFileSync(stackFileOf(this.machine.stack), "utf8");
  }

  set key(key: string) {
    writeFileSync(stackFileOf(this.machine.stack), key);
  }

  get resources(): RecordedResource[] {
    const environment = { SERF_CONFIGURATIONS: JSON.stringify({ fleets: [] }) };
    const inputs = { environment, stdin: JSON.stringify({ gossipKey: this.recordedKey }) };
    const named = (type: string, name: string) => ({
      urn: `urn:pulumi:test::serf::${type}::${name}`,
      type,
    });
    return [
      {
        ...named(`${storageType}$${commandType}`, "storage"),
        type: commandType,
        inputs,
        outputs: inputs,
      },
      { ...named(clusterSecretsType, "secrets"), outputs: { usedKeys: this.#usedKeys } },
    ];
  }

  get #config() {
    const { address: advertise, cluster } = this.machine;
    const peers = JSON.stringify(cluster.machines.map(({ address }) => `${address}:25000`));
    return { advertise, peers, gossipKey: this.key };
  }

  async up(): Promise<Outcome> {
    this.#lastUp = await this.#deploy();
    return this.#lastUp;
  }

  async run(name: "rotate-key" | "forget", ...args: string[]): Promise<Outcome> {
    const { stack, engine } = this.machine;
    const given = { stack, engines: [engine], resources: this.resources } as const;
    printed.length = 0;
    try {
      const code = await invoke(name, args, { ...given, config: this.#config });
      if (code === 0) return { result: "done", message: printed.join("\n") };
      const { result, message } = this.#lastUp!;
      const isWithdrawn = printed.some((line) => line.endsWith("is as it was before."));
      return {
        result: isWithdrawn ? "refused" : result,
        message: [message, ...printed].join("\n"),
      };
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      return { result: "refused", message: error.message };
    }
  }

  async #deploy(): Promise<Outcome> {
    const { engine, labels, agents } = this.machine;
    const settings = parseSettings(this.#config, place);
    const inventory = { ...emptyInventory, containers: await listContainers(engine, labels) };
    const host = { kind: "host", name: "host", dir: "/nonexistent", rpcPort: 0 } as const;
    const observed = await observeCluster(inventory, { host, expectedFor: () => undefined });
    const recorded = readRecordedState(this.resources);
    const [refusal] = [
      ...(await retiredKeyErrors(this.key, { settings, recorded, engines: [engine] }, observed)),
      ...(await sharedClusterErrors(settings, observed)),
    ];
    if (refusal !== undefined) return { result: "refused", message: refusal };
    this.#usedKeys = usedKeys(recorded);
    this.afterPreflight();
    const volumes = { config: "config", data: "data" };
    const groupConfigs = [{ group: "seed", tags: {}, join: [], peers: settings.peers }];
    const input = { image: "image", volumes, labels, generation: "1" };
    const secrets = { gossipKey: this.key, rpcToken: "token" };
    try {
      await updateConfigurations(engine, { ...input, part: "members", groupConfigs }, secrets);
    } catch (error) {
      return { result: "failed", message: (error as Error).message };
    }
    this.recordedKey = this.key;
    this.deployedKeys.add(this.key);
    await updateConfigurations(engine, { ...input, part: "joiners", groupConfigs: [] }, secrets);
    for (const agent of agents) {
      // The `up` also fixes a workload that does not start.
      const isIntact = agent.isRunning && !agent.isIsolated;
      if (!isIntact || observed.drifted!.has(agent.container.name)) agent.start("recreated");
    }
    return agents.every((agent) => agents[0]!.live.includes(agent))
      ? { result: "done", message: "" }
      : { result: "failed", message: "The cluster has not formed" };
  }
}

/** Brings up a whole cluster of the stacks `a`, `b` and `c`, for the current test. */
export async function threeStacks(): Promise<{ cluster: Cluster; stacks: [Stack, Stack, Stack] }> {
  const cluster = new Cluster(["a", "b", "c"]);
  const stacks = cluster.machines.map((machine) => new Stack(machine)) as [Stack, Stack, Stack];
  const named = (name: string | undefined) => stacks.find(({ machine }) => machine.stack === name)!;
  const folder = temporaryFolder();
  vi.mocked(stackFileOf).mockImplementation((stack) => join(folder, stack));
  vi.mocked(hasPendingKeyChange).mockImplementation(({ stack }) =>
    Promise.resolve(named(stack).key !== named(stack).recordedKey),
  );
  vi.mocked(runPulumi).mockImplementation(([, , , stack], _, options) => {
    named(stack).key = options!.input!;
    return Promise.resolve("");
  });
  vi.mocked(readState).mockImplementation((stack) =>
    Promise.resolve({ exists: true, resources: named(stack).resources }),
  );
  vi.mocked(bringUp).mockImplementation(async ({ stack }) =>
    (await named(stack).up()).result === "done" ? 0 : 1,
  );
  for (const stream of ["log", "error"] as const) {
    const spy = vi.spyOn(console, stream).mockImplementation((line: string) => printed.push(line));
    onTestFinished(() => spy.mockRestore());
  }
  const key = newKey();
  for (const stack of stacks) {
    stack.key = key;
    await stack.up();
  }
  return { cluster, stacks };
}

/** Every key in the configurations, the states and the keyrings. */
export function allKeys(stacks: readonly Stack[]): unknown {
  return stacks.map(({ key, recordedKey, machine }) => ({
    key,
    recordedKey,
    declared: machine.declared,
    agents: machine.agents.map(({ keys }) => keys),
  }));
}
