// Every resource that the program can declare is safe to replace, or `--replace` is refused for it. The rules follow
// https://github.com/pulumi/pulumi/blob/v3.276.0/pkg/resource/deploy/step_generator.go: Pulumi replaces what is
// `deletedWith` a replaced resource, and deletes the old resource last, unless it has `deleteBeforeReplace`.
import * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import { afterEach, describe, expect, test, vi } from "vitest";
import { stackCluster } from "../../components/runtime/cluster.ts";
import { knownValue } from "../../components/runtime/outputValues.ts";
import { checkReplacements } from "../../components/planning/checks/preflight.ts";
import { replacementError } from "../../lib/cluster/preflight/replacements.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { resourcesOfCluster, stateResources } from "../../lib/cluster/state/resources.ts";
import { labelList } from "../../lib/naming/labels.ts";
import {
  clusterType,
  type RecordedResource,
  registryImageType,
  tagType,
} from "../../lib/naming/resourceTypes.ts";
import { declare, type Declared, stateOf, types } from "./support/mocks.ts";
import { deploy, type Deployment, deployWatched, downEngine } from "./support/program.ts";

const commandLine = vi.hoisted(() => ({ replaced: [] as string[] }));

vi.mock(import("../../components/runtime/pulumiInternals.ts"), async (original) => ({
  ...(await original()),
  pulumiCommand: () => ({ operation: undefined, planFile: undefined, ...commandLine }),
}));

afterEach(() => {
  commandLine.replaced = [];
});

const web = { count: 1, app: { build: "./examples/web", port: 8000 } };
const onContainers = {
  joiners: "1",
  maxUnavailable: "1",
  events: '[{"name": "deploy"}]',
  guests: '["monitor"]',
  balancer: '{"port": 8080, "count": 2}',
  groups: JSON.stringify({
    web,
    db: { count: 1, app: { image: "db:1", release: ["true"], volumes: { data: "/data" } } },
    report: { count: 1, app: { image: "db:1", schedule: "0 3 * * *" } },
    cache: { count: 1, workload: { image: "cache:1" } },
  }),
};
const inSwarm = { registry: "registry.example:5000/serf", gossipPort: "auto", rpcPort: "auto" };
const engines = JSON.stringify(["a", "b"].map((name) => ({ name, host: `tcp://${name}.example` })));

const balancer = '{"port": 8080, "address": "0.0.0.0"}';

const stacks: Readonly<Record<string, Deployment>> = {
  "one engine": { config: onContainers },
  // Offline, because no unit test may depend on this machine's kernel.
  "tuneKernel and a host agent in a container": {
    config: { tuneKernel: "true", hostAgentIn: "container" },
    engines: [downEngine()],
    preview: true,
  },
  "several engines": { config: { ...onContainers, ...inSwarm, balancer, engines } },
  services: {
    config: { ...inSwarm, swarm: "services", balancer, groups: JSON.stringify({ web }) },
  },
};

interface Resource extends RecordedResource {
  readonly name: string;
  readonly outputs: Declared["inputs"];
  readonly opts: pulumi.CustomResourceOptions;
  readonly isDeletedWithTarget: boolean;
}

/** The stack's resources as a state has them, with their options. */
async function resourcesOf(deployment: Deployment): Promise<Resource[]> {
  const seen: pulumi.ResourceTransformationArgs[] = [];
  const declared = await deployWatched((args) => void seen.push(args), deployment);
  const targets = new Set(seen.map(({ opts }) => opts.deletedWith));
  const resources = seen.map(async ({ resource, type, name, opts }) => ({
    urn: (await knownValue(resource.urn))!,
    type,
    name,
    outputs: declared.find((other) => other.type === type && other.name === name)!.inputs,
    opts,
    isDeletedWithTarget: targets.has(resource),
  }));
  return await Promise.all(resources);
}

async function deployedState(): Promise<RecordedResource[]> {
  return (await resourcesOf({})).map(({ urn, type, outputs }) => ({ urn, type, outputs }));
}

const isRefused = (resource: RecordedResource) =>
  replacementError(stateResources([resource])) !== undefined;

/** Whether the old resource's deletion takes nothing away that the replacement does not bring back. */
function isSafe({ type, name, outputs, opts }: Resource): boolean {
  switch (type) {
    case types.command:
      if (outputs["delete"] === undefined) return !name.endsWith("rpc-token");
      // The script stops the host agent, which the command starts again. A joiner's would not wait for its permit.
      return opts.deleteBeforeReplace === true && /^host(-cleanup)?$/.test(name);
    case types.container:
      // Two containers cannot have one name, and only the release may start an instance beside another.
      return "name" in outputs ? opts.deleteBeforeReplace === true : outputs["start"] === false;
    case types.image:
      return outputs["keepLocally"] === true;
    case registryImageType:
      return outputs["keepRemotely"] === true;
    default:
      return (
        type.startsWith("serf:") ||
        [tagType, types.service, types.serviceConfig, types.secret].includes(type)
      );
  }
}

describe.each(Object.entries(stacks))("%s", (_, deployment) => {
  test("exactly the resources that are not safe to replace are refused", async () => {
    const resources = await resourcesOf(deployment);
    const named = (filter: (resource: Resource) => boolean) =>
      resources.filter(filter).map(({ type, name }) => `${type} ${name}`);
    expect(named(isRefused)).toEqual(named((resource) => !isSafe(resource)));
    // For replacements that the program cannot see, such as those of `pulumi state taint`.
    const isDeletedLast = ({ isDeletedWithTarget, opts }: Resource) =>
      isDeletedWithTarget && !opts.deleteBeforeReplace;
    expect(named(isDeletedLast)).toEqual([]);
  });
});

test("a refused replacement declares nothing, and says what can be replaced", async () => {
  const state = await deployedState();
  commandLine.replaced = ["**::seed", "**"];
  const declared: Declared[] = [];
  await expect(deploy({ state }, declared)).rejects.toThrow(
    [
      "--replace matches resources that cannot be replaced in a running cluster:",
      "  - cleanup, departure, image-removal, packages: a step of the destroy would run on the live cluster",
      "  - default-engine: all Docker objects, including the volumes, belong to their provider",
      "  - lease, network, storage-config, storage-data: networks and volumes are in use, and a new volume is empty",
      "  - secrets-rpc-token: the running agents accept only their RPC token",
      "Replace containers or services instead, for example all containers with `--replace '**:Container::*'`. " +
        "To create everything anew, run `npm stop -- --stack test` first.",
    ].join("\n"),
  );
  expect(declared).toEqual([]);
});

test("a pattern is not refused for resources that it does not match, or that do not exist yet", async () => {
  const state = (await deployedState()).filter(({ urn }) => urn.endsWith("::departure"));
  commandLine.replaced = ["**:Container::*"];
  await expect(deploy({ state })).resolves.toBeDefined();
  commandLine.replaced = ["**"];
  await expect(deploy()).resolves.toBeDefined();
});

describe("a cluster in another program", () => {
  const departure = { delete: `node -e "import('serf-cluster/run')" configurations dissolve` };
  const state = ["app", "app-b"].flatMap((name) => [
    { urn: `urn:pulumi:test::serf::${clusterType}::${name}`, type: clusterType, outputs: {} },
    {
      urn: `urn:pulumi:test::serf::${clusterType}$${types.command}::${name}-departure`,
      type: types.command,
      outputs: departure,
    },
  ]);
  const check = (pattern: string) => {
    commandLine.replaced = [pattern];
    const program = () =>
      checkReplacements(
        { ...stackCluster(), provider: new docker.Provider("mine") },
        readRecordedState(resourcesOfCluster(state, "test-app")),
      );
    return declare(program, { state });
  };

  test("refuses its own resources, and not those of another cluster", async () => {
    await expect(check("**::app-departure")).rejects.toThrow(
      "- app-departure: a step of the destroy",
    );
    await expect(check("**::app-b-departure")).resolves.toBeDefined();
  });

  test("refuses the provider that it was given", async () => {
    await expect(check("**::mine")).rejects.toThrow("- mine: all Docker objects");
  });
});

test("what a user has added to index.ts can be replaced", () => {
  const added = stateOf([
    [types.volume, "mine", {}],
    [types.network, "mine", {}],
    [types.image, "mine", {}],
    [types.provider, "mine", {}],
    [types.command, "mine", { delete: "./deregister" }],
  ]);
  expect(replacementError(stateResources(added))).toBeUndefined();
});

test("an instance that Pulumi would start beside the old one is refused", () => {
  const outputs = { labels: labelList({ "serf.role": "app" }), start: true };
  const state = stateOf([[types.container, "db-1-app", outputs]]);
  expect(replacementError(stateResources(state))).toContain("db-1-app");
});
