/** The whole program, deployed on mocks of Pulumi and on fake engines. */
import type * as pulumi from "@pulumi/pulumi";
import { hostname } from "node:os";
import { afterEach, vi } from "vitest";
import type { Program } from "../../../components/program.ts";
import type { Cluster } from "../../../components/runtime/cluster.ts";
import { knownValue } from "../../../components/runtime/outputValues.ts";
import type { Engine, Engines } from "../../../lib/docker/engine.ts";
import type * as engineInfo from "../../../lib/docker/engineInfo.ts";
import { labelList } from "../../../lib/naming/labels.ts";
import type * as settings from "../../../lib/settings/settings.ts";
import { labels as stackLabels } from "./cluster.ts";
import { type FakeContainer, FakeEngine, startable } from "./fakeEngine.ts";
import { memberIn, runAgent } from "./fakeMembers.ts";
import { declare, type Declared, imageId, labelsIn, type Mode, ofType, types } from "./mocks.ts";

// A user may have edited index.ts, which `SerfCluster` runs too.
vi.mock(import("../../../index.ts"), () => import("../../support/program.ts"));

// No test may depend on this machine's sockets, ports and kernel, which the program inspects if the engine is here.
vi.mock(import("../../../lib/docker/engineInfo.ts"), async (original) => {
  const real: typeof engineInfo = await original();
  return {
    ...real,
    isEngineOnThisHost: () => Promise.resolve(false),
    whyEngineIsRemote: async (engine) =>
      (await real.engineInfo(engine)).name === hostname() ? undefined : "runs on another host",
  };
});

// The fake engines run on a Linux host, whatever runs the tests. Elsewhere the host agent would default to a container.
vi.mock(import("../../../lib/settings/settings.ts"), async (original) => {
  const real: typeof settings = await original();
  return {
    ...real,
    parseSettings: (values, facts) => real.parseSettings(values, { ...facts, platform: "linux" }),
  };
});

// The health check at the end of an `up` waits for containers and tasks, which Pulumi's mocks do not create.
vi.mock(import("../../../lib/apps/siteHealth.ts"), () => ({
  findUnhealthy: () => Promise.resolve([]),
}));
vi.mock(import("../../../lib/apps/serviceTraffic.ts"), () => ({
  findServiceFailure: () => Promise.resolve(undefined),
}));

afterEach(() => vi.unstubAllEnvs());

/** The settings of Pulumi.dev.yaml that would otherwise be chosen automatically. */
const addresses = { subnet: "172.30.0.0/24", gossipPort: "7946", rpcPort: "7373" };

export interface Deployment extends Mode {
  /** What answers for the stack's engines, in their order. Default: empty engines, in a Swarm if the stack needs one. */
  readonly engines?: readonly FakeEngine[];
}

/** @param declared is filled with the resources, even if the program throws. */
export async function deploy(deployment: Deployment = {}, declared: Declared[] = []) {
  const { returned } = await run(deployment, {}, declared);
  return { declared, outputs: returned as Record<string, unknown> };
}

/** Deploys the cluster and lets a spy see what each resource is declared with. */
export async function deployWatched(
  spy: pulumi.ResourceTransformation,
  deployment: Deployment,
): Promise<Declared[]> {
  return (await run(deployment, { transformations: [spy] }, [])).declared;
}

/** Deploys another program than that of the tests. */
export async function deployProgram(
  program: Program<unknown>,
  deployment: Deployment = {},
  declared: Declared[] = [],
) {
  const { returned } = await run(deployment, {}, declared, program);
  return { declared, outputs: returned as Record<string, unknown> };
}

function run(
  deployment: Deployment,
  options: Cluster["options"],
  declared: Declared[],
  other?: Program<unknown>,
) {
  const program = async () => {
    // Import the stack's components only after Pulumi's mocks are set.
    const { default: stack } = await import("../../support/program.ts");
    const { stackCluster } = await import("../../../components/runtime/cluster.ts");
    const { withProviderEngine } =
      await import("../../../components/planning/engine/providerEngine.ts");
    const cluster = await withProviderEngine(stackCluster());
    const engines = withFakes(cluster.engines, deployment);
    const { outputs, isDone } = await (other ?? stack).declare({ ...cluster, engines, options });
    await isDone;
    // As Pulumi does before it ends the program.
    await knownValue(outputs.members);
    return outputs;
  };
  return declare(
    program,
    { ...deployment, config: { ...addresses, ...deployment.config } },
    declared,
  );
}

function withFakes(
  [first, ...others]: Engines,
  { engines: fakes = [], config }: Deployment,
): Engines {
  const withFake = (engine: Engine, index: number): Engine => {
    const fake = fakes[index] ?? new FakeEngine();
    const isInSwarm = engine.name !== undefined || config?.["swarm"] === "services";
    if (isInSwarm && fake.nodes.length === 0) {
      const names = new Set([engine, first, ...others].map(({ name = "manager" }) => name));
      fake.nodes = [...[...names].map((name) => ({ name })), ...nodesForGroups(config)];
    }
    // Pulumi's mocks claim to have pulled or built it.
    fake.addImage(imageId, startable);
    // The address that keeps the tests from this machine's engine stands for the default one.
    const isDefault = engine.address.host === noEngine;
    return { ...engine, ...(isDefault && { source: undefined }), client: fake.client };
  };
  return [withFake(first, 0), ...others.map((engine, index) => withFake(engine, index + 1))];
}

/** A node for each group, with the labels that the group asks for. */
function nodesForGroups({ groups = "{}" }: Mode["config"] = {}): FakeEngine["nodes"] {
  const placed = JSON.parse(groups) as Record<string, { readonly on?: Record<string, string> }>;
  return Object.entries(placed).map(([name, { on = {} }]) => ({ name, labels: on }));
}

const noEngine = process.env["DOCKER_HOST"];

/** An engine that does not answer. */
export function downEngine(): FakeEngine {
  return Object.assign(new FakeEngine(), { isDown: true });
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

/** The labels of the objects that the deployed stack has on an engine. */
export const ownLabels = { ...stackLabels, "serf.state": "default-engine-id" };

/**
 * Adds a running member to an engine. Its agent sees the engine's other members.
 *
 * @returns its container's resource in the state.
 */
export function addMember(engine: FakeEngine, role: string, name: string, address: string) {
  const labels = { ...ownLabels, "serf.role": role, "serf.spec": "former", "serf.generation": "4" };
  // Pulumi's mocks give the container another ID, as if they had replaced it.
  const id = `${name}-former-id`;
  const container = engine.addContainer(`serf-test-${name}`, {
    id,
    labels,
    addresses: { "serf-test": address },
  });
  const isMember = ({ serve }: FakeContainer) => serve !== undefined;
  runAgent(container, () => engine.containers.filter(isMember).map(memberIn));
  const outputs = {
    id,
    name: container.name,
    labels: labelList(labels),
    networksAdvanced: [{ ipv4Address: address }],
  };
  return [types.container, name, outputs] as const;
}
