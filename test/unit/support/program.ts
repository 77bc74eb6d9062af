/** The whole program, deployed on mocks of Pulumi, the engine and the cluster. */
import type * as pulumi from "@pulumi/pulumi";
import { afterEach, beforeEach, expect, vi } from "vitest";
import { watch } from "../../../lib/cluster/membership/watch.ts";
import type { ObservedCluster } from "../../../lib/cluster/observe/observedCluster.ts";
import { noUsedAddresses, type UsedAddresses } from "../../../lib/settings/allocate.ts";
import { onlyEngine } from "./engines.ts";
import { emptyInventory } from "./inventory.ts";
import { declare, type Declared, labelsIn, type Mode, ofType, types } from "./mocks.ts";

/** The engine properties that tests can set. */
interface SimulatedEngine {
  isReachable: boolean;
  look?: ObservedCluster;
  imageNames?: readonly string[];
  /** The subnets and ports of others. */
  taken?: UsedAddresses;
  /** The advice shown to the user if the engine is unreachable. */
  advice?: string | undefined;
  /** Why its socket leads to another host. Default: it does not. */
  elsewhere?: string | undefined;
}

/** A simulated observation of the host and the engine; test/live uses a real one. */
const engine = vi.hoisted((): SimulatedEngine => ({ isReachable: true }));

vi.mock("../../../components/stack/observe.ts", () => {
  const look = () =>
    engine.isReachable
      ? Promise.resolve(engine.look!)
      : Promise.reject(new Error("looked at an engine that cannot be reached"));
  return {
    isEngineReachable: (_: unknown, advice?: string) => {
      engine.advice = advice;
      return Promise.resolve(engine.isReachable);
    },
    observeContainers: look,
  };
});
vi.mock("../../../components/stack/preflight.ts", () => ({
  checkEngines: () => Promise.resolve(),
  checkSharedCluster: () => undefined,
}));
vi.mock("../../../components/stack/plan.ts", async (original) => {
  const { planStack } = await original<typeof import("../../../components/stack/plan.ts")>();
  const simulated = {
    readObjects: (engines: unknown) =>
      Promise.resolve({ engines, services: [], inventory: engine.look!.inventory }),
    preflight: () => Promise.resolve({}),
    observe: () => Promise.resolve(engine.look!),
  };
  return {
    planStack: (...[cluster, layer, choose]: Parameters<typeof planStack>) =>
      planStack(cluster, layer, (settings) => ({ ...choose(settings), ...simulated }) as never),
  };
});
vi.mock("../../../lib/cluster/observe/unrecorded.ts", () => ({
  findUnrecorded: () => ({ containers: [], networks: [], volumes: [], images: [], swarm: [] }),
}));
vi.mock("../../../lib/docker/images/fallbackImages.ts", async (original) => ({
  ...(await original<object>()),
  imageNames: () => Promise.resolve(engine.imageNames),
}));
vi.mock("../../../lib/docker/inventory.ts", async (original) => ({
  ...(await original<object>()),
  listVolumes: () => Promise.resolve([]),
}));
vi.mock("../../../lib/docker/api.ts", async (original) => {
  const api = await original<typeof import("../../../lib/docker/api.ts")>();
  const request = () => Promise.reject(new api.EngineError("GET", "no such object", 404));
  return { ...api, httpClient: () => ({ request }) };
});
vi.mock("../../../lib/cluster/membership/watch.ts", () => ({ watch: vi.fn() }));
vi.mock("../../../lib/docker/socket.ts", () => ({
  engineSocket: () => Promise.resolve("/var/run/docker.sock"),
}));
vi.mock("../../../lib/apps/dataFolders.ts", () => ({
  dataFolders: () => Promise.resolve({ mounts: [], losses: [], warnings: [] }),
  imageVolumePaths: () => Promise.resolve([]),
}));
vi.mock("../../../lib/apps/siteHealth.ts", () => ({ findUnhealthy: () => Promise.resolve([]) }));
vi.mock("../../../lib/apps/serviceTraffic.ts", () => ({
  findServiceFailure: () => Promise.resolve(undefined),
}));
vi.mock("../../../lib/apps/entrypoint.ts", async (original) => ({
  ...(await original<object>()),
  programBehind: (
    _engine: unknown,
    _: string,
    command: readonly string[],
    __: unknown,
    previous?: readonly string[],
  ) => {
    const known = engine.isReachable ? command : previous;
    return known ? Promise.resolve(known) : Promise.reject(new Error("no engine can be asked"));
  },
}));
vi.mock("../../../lib/cluster/observe/taken.ts", async (original) => ({
  ...(await original<object>()),
  readUsedAddresses: () => Promise.resolve(engine.taken),
}));

export const nothing: ObservedCluster = { inventory: emptyInventory };

beforeEach(() => {
  vi.stubEnv("DOCKER_HOST", "");
  Object.assign(engine, {
    isReachable: true,
    look: nothing,
    imageNames: [],
    taken: noUsedAddresses,
    elsewhere: undefined,
  });
});

vi.mock("../../../lib/docker/engineInfo.ts", () => ({
  whyEngineIsRemote: () => Promise.resolve(engine.elsewhere),
}));

afterEach(() => {
  vi.unstubAllEnvs();
  vi.mocked(watch).mockReset();
});

/** The settings of Pulumi.dev.yaml that would otherwise be chosen automatically. */
const addresses = { subnet: "172.30.0.0/24", gossipPort: "7946", rpcPort: "7373" };

/** @param declared is filled with the resources, even if the program throws. */
export async function deploy(mode: Mode = {}, declared: Declared[] = []) {
  // Import the stack's components only after the mocks are set.
  const { returned } = await declare(
    async () => {
      const { default: program, ...others } = await import("../../../index.ts");
      // Pulumi refuses a program that exports both.
      expect(others).toEqual({});
      return await program();
    },
    { ...mode, config: { ...addresses, ...mode.config } },
    declared,
  );
  return { declared, outputs: returned as Record<string, unknown> };
}

/** Deploys the cluster and lets a spy see what each resource is declared with. */
export async function deployWatched(spy: pulumi.ResourceTransformation, mode: Mode): Promise<void> {
  const program = async () => {
    const { default: cluster } = await import("../../../index.ts");
    const { stackCluster } = await import("../../../components/stack/cluster.ts");
    const options = { transformations: [spy] } as object;
    await cluster.declare({ ...stackCluster(), options });
  };
  await declare(program, { ...mode, config: { ...addresses, ...mode.config } });
}

export function names(declared: readonly Declared[], type: string): string[] {
  return Object.keys(ofType(declared, type)).sort();
}

/** The joiners' containers. */
export function joinersIn(declared: readonly Declared[]): Declared[] {
  const containers = Object.values(ofType(declared, types.container));
  return containers.filter((container) => labelsIn(container)["serf.role"] === "joiner");
}

export function generationsIn(declared: readonly Declared[]): Record<string, string> {
  const labelled = [types.container, types.network, types.volume].flatMap((type) =>
    Object.values(ofType(declared, type)),
  );
  return Object.fromEntries(
    labelled.map((resource) => [resource.name, labelsIn(resource)["serf.generation"]!]),
  );
}

/** A member's container in the state and on the engine. */
export function member(role: string, name: string, address: string, changes: object = {}) {
  const labels = { "serf.role": role, "serf.spec": "former", "serf.generation": "4" };
  const list = Object.entries(labels).map(([label, value]) => ({ label, value }));
  return {
    recorded: [
      types.container,
      name,
      { name: `serf-test-${name}`, labels: list, networksAdvanced: [{ ipv4Address: address }] },
    ] as const,
    found: {
      id: `${name}-id`,
      name: `serf-test-${name}`,
      isRunning: true,
      published: [],
      engine: onlyEngine,
      labels,
      ...changes,
    },
  };
}

export { engine, watch };
