/** Reads a stack's state, for the Pulumi program and for the CLI commands. */
import type { types } from "@pulumi/docker";
import { defaultHost, type EngineHost, type NamedEngine } from "../../docker/host.ts";
import type { ImageBuild } from "../../docker/images/build.ts";
import {
  backendLabel,
  engineLabel,
  generationLabel,
  labelsOf,
  memberNameLabel,
  type Owner,
  ownerLabel,
  projectLabel,
  specLabel,
  stackLabel,
  stateLabel,
} from "../../naming/labels.ts";
import { perEngineName } from "../../naming/names.ts";
import {
  commandType,
  containerType,
  dockerProviderType,
  hostAgentType,
  hostContainerType,
  imageType,
  labelIn,
  nameFromUrn,
  neighbourTableType,
  networkType,
  type Outputs,
  type RecordedResource,
  seedType,
  serfImageType,
  serviceType,
  storageType,
  swarmOwnershipType,
  volumeType,
} from "../../naming/resourceTypes.ts";
import type { FallbackImages, ImageBuilder } from "../../serf/image.ts";
import type { ExpectedMember } from "../../serf/members.ts";
import type { HostAgentKind } from "../../settings/types.ts";
import { isMap, parseJson } from "../../system/json.ts";
import type { SwarmFormationInput } from "../swarm/convergence.ts";
import { addressesIn, allocationIn, type Container } from "./addresses.ts";
import { declaredIn } from "./declared.ts";
import { decodeSecret } from "./secrets.ts";

/** The name prefix of a provider in a stack with several Docker engines; the engine's name follows. */
export const engineProvider = "engine-";

/**
 * The name of the provider for a stack's only or first Docker engine. The prefix makes Pulumi treat it as a default
 * provider, so that a preview does not list it among the changes.
 */
export const defaultProvider = "default-engine";

/** What a stack's state records. The state is empty if the stack has not been deployed yet. */
export type RecordedState = Readonly<ReturnType<typeof readRecordedState>>;

export function readRecordedState(allResources: readonly RecordedResource[]) {
  // Pulumi hides resources that are pending deletion from a program.
  const resources = allResources.filter((resource) => !resource.delete).map(namedResource);
  const ofType = (type: string) =>
    resources.filter((resource) => resource.type === type).map(({ outputs }) => outputs);
  const hasType = (type: string) => ofType(type).length > 0;
  const componentOutput = (type: string, output: string) => {
    const value = ofType(type)[0]?.[output];
    return typeof value === "string" ? value : undefined;
  };
  /** Generations by Docker name. Empty for an object without a generation, which was imported or predates the stack. */
  const generations = (type: string, isOurs: (outputs: Outputs) => boolean = () => true) =>
    byName(ofType(type), (outputs) => (isOurs(outputs) && generationOf(outputs)) || "");
  // The commands of an engine named `build` match too.
  const builtImages = (commandInputs(resources, /:Command::.*-build$/) as ImageBuild[])
    .filter((input) => "context" in input)
    .map(({ image, labels }) => [image, labels[generationLabel] ?? ""] as const);
  // A data volume may come from an earlier state and keep its labels. The volume with the ownership record never does.
  const currentResources = resources.filter(
    ({ type, outputs }) => type !== volumeType || labelIn(outputs, ownerLabel) !== undefined,
  );
  const findLabel = (label: string) =>
    currentResources.map(({ outputs }) => labelIn(outputs, label)).find(Boolean);
  const stack = findLabel(stackLabel);
  const provider = resources.find(({ name }) => name === defaultProvider);
  const identity = stack === undefined ? provider?.id : findLabel(stateLabel);
  const engineHost = provider && hostIn(provider.outputs);
  const engineHosts = resources.flatMap(engineIn);
  const hasPulled = (engine: NamedEngine) =>
    resources.some(
      // A group's image may have the same name, but is part of a component.
      ({ type, name, urn }) =>
        type === imageType &&
        name === perEngineName(engine, "image") &&
        !urn.includes(serfImageType),
    );
  const containers: readonly (Container & Outputs)[] = ofType(containerType);
  const [{ expected = [] } = {}] = commandInputs(resources, /:Command::convergence$/) as {
    readonly expected?: readonly ExpectedMember[];
  }[];
  const hostContainer = hasType(hostContainerType) ? "container" : undefined;
  const hostAgentIn: HostAgentKind | undefined = hasType(hostAgentType) ? "process" : hostContainer;
  const fallbacks: FallbackImages = {
    builderImage: componentOutput(serfImageType, "standInBuilder"),
    runtimeImage: componentOutput(serfImageType, "standInRuntime"),
  };
  return {
    /** The names of the project and the stack when it was deployed; undefined if nothing is deployed. */
    project: findLabel(projectLabel),
    stack,
    /**
     * The state identity in the labels of the deployed objects. If nothing is deployed, the provider's ID, which a
     * Pulumi program cannot read from its state.
     */
    identity,
    /** Whether the state has the provider whose ID is its identity. */
    hasProvider: provider !== undefined,
    /** Whether the state has more resources than Pulumi keeps for an empty stack. */
    hasResources: allResources.some(({ type }) => /^(docker|command):/.test(type)),
    hasServices: hasType(swarmOwnershipType),
    declared: declaredIn(allResources),
    /** The Docker IDs of all deployed objects; see {@link idsIn}. */
    ids: new Set(allResources.flatMap(idsIn)),
    /** All of the cluster's resources, with their secrets decoded, from which layers read what they recorded. */
    resources,
    /** The names of the command resources. */
    commands: new Set(resources.flatMap(({ type, name }) => (type === commandType ? name : []))),
    containers: generations(containerType),
    /** By container name. */
    containerIds: byName(containers, ({ id }) => id as string | undefined),
    /** The names under which the containers' agents are members, by container name. */
    memberNames: byName(
      containers,
      (container) => labelIn(container, memberNameLabel) ?? String(container["name"]),
    ),
    /** The hashes of the containers' descriptions, by container name. */
    specs: byName(containers, (container) => labelIn(container, specLabel)),
    networks: generations(networkType),
    /** Volumes from an earlier state have an empty generation. */
    volumes: generations(
      volumeType,
      (outputs) => (labelIn(outputs, stateLabel) ?? identity) === identity,
    ),
    /** By name and tag. A refresh drops a missing image, but not the command that built it, which must run again. */
    images: new Map([...builtImages, ...generations(imageType)]),
    addresses: addressesIn(containers),
    /** The containers' Docker engines, by container name. The engine of a single-engine stack has no name. */
    engines: byName(containers, (container): Partial<NamedEngine> => {
      const name = labelIn(container, engineLabel);
      if (name === undefined) return { ...engineHost };
      return engineHosts.find((engine) => engine.name === name) ?? { name };
    }),
    /** The Docker engine to which the stack was deployed; undefined if it was not deployed. */
    engineHost,
    /** The Docker engines that have objects of the stack, if the stack has several. */
    engineHosts,
    /** The names of the engines that pulled the stack's image: all but the first. */
    pulledOn: new Set(engineHosts.filter(hasPulled).map(({ name }) => name)),
    allocation: allocationIn(ofType),
    owner: findLabel(ownerLabel),
    backend: findLabel(backendLabel),
    /** The tags that the last `up` declared, by member name. */
    tags: new Map(expected.map(({ name, tags }) => [name, tags])),
    /** The generations of components. `cluster` covers the configurations and keys that the members share. */
    cluster: componentOutput(storageType, "generation"),
    hostProcess: componentOutput(hostAgentType, "generation"),
    neighbourTable: componentOutput(neighbourTableType, "generation"),
    /** The input of the convergence check for Swarm services; undefined if the members are not services. */
    formation: commandInputs(resources, /:Command::formation$/)[0] as
      SwarmFormationInput | undefined,
    /** The registry credentials that are set on services, by resource name. */
    logins: new Map(
      resources
        .filter(({ type, outputs }) => type === serviceType && outputs["auth"])
        .map(({ name, outputs }) => [name, outputs["auth"]]),
    ),
    /** `host:port` at which the host reaches the seed. */
    endpoint: componentOutput(seedType, "endpoint"),
    hostAgentIn,
    builder: componentOutput(serfImageType, "builder") as ImageBuilder | undefined,
    /** The fallback base images, if the image was built on a host that cannot reach a registry. */
    fallbacks,
  };
}

/** Undefined if nothing is deployed. A refused first `up` records a provider, but nothing on its engine. */
export function deployedEngine(resources: readonly RecordedResource[]): EngineHost | undefined {
  const { hasResources, engineHost } = readRecordedState(resources);
  return hasResources ? engineHost : undefined;
}

/** The JSON input of each command whose URN matches. A command that the user has added may have any other input. */
export function commandInputs(resources: readonly RecordedResource[], command: RegExp): unknown[] {
  return resources
    .flatMap(({ urn, outputs: { stdin } = {} }) =>
      command.test(urn) && typeof stdin === "string" ? [parseJson(stdin)] : [],
    )
    .filter(isMap);
}

/** The owner of a state's objects, under the name that the stack had when it was deployed. */
export function recordedOwner(
  { project, stack }: { readonly project: string; readonly stack: string },
  recorded: Pick<RecordedState, "stack" | "identity" | "ids">,
): Owner {
  const labels = labelsOf(project, recorded.stack ?? stack, recorded.identity);
  return { labels, recorded: recorded.ids };
}

interface NamedResource extends RecordedResource {
  readonly outputs: Outputs;
  readonly name: string;
}

function namedResource(resource: RecordedResource): NamedResource {
  const entries = Object.entries(resource.outputs ?? {}).map(([key, value]) => [
    key,
    decodeSecret(value),
  ]);
  // The provider does not read every property of an imported resource; the state has null for the rest.
  const knownEntries = entries.filter(([, value]) => value !== null);
  const outputs = Object.fromEntries(knownEntries) as Outputs;
  return { ...resource, outputs, name: nameFromUrn(resource.urn) };
}

/** A provider is in the state as long as a resource of its engine is. */
function engineIn({ type, name, outputs }: NamedResource): NamedEngine[] {
  const isOfEngine = type === dockerProviderType && name.startsWith(engineProvider);
  if (!isOfEngine || !outputs["host"]) return [];
  return [{ name: name.slice(engineProvider.length), ...hostIn(outputs) }];
}

/** The state omits the host if it is Docker's default. */
function hostIn(provider: Outputs): EngineHost {
  const { host = defaultHost, certPath } = provider as Partial<EngineHost>;
  return { host, ...(certPath && { certPath }) };
}

function byName<T>(
  resources: readonly Outputs[],
  read: (outputs: Outputs) => T,
): ReadonlyMap<string, T> {
  const named = resources.filter(({ name }) => typeof name === "string");
  return new Map(named.map((outputs) => [outputs["name"] as string, read(outputs)]));
}

/** In the state, an image built by the docker client has its generation in a trigger instead of a label. */
function generationOf(outputs: Outputs): string | undefined {
  const { build, triggers } = outputs;
  const label = (build as { label?: Record<string, string> } | undefined)?.label;
  return (
    labelIn(outputs, generationLabel) ??
    label?.[generationLabel] ??
    (triggers as { built?: string } | undefined)?.built
  );
}

/**
 * The ID of a Docker object. For a service, also the IDs of the networks, secrets and configs that it uses, which
 * Pulumi drops from the state when it cannot read them.
 */
function idsIn({ type, id, outputs = {} }: RecordedResource): string[] {
  if (!type.startsWith("docker:")) return [];
  // CLI commands read the state without its passphrase. If `taskSpec` contains a secret, all of it is one opaque
  // string.
  const { taskSpec } = outputs as { taskSpec?: Partial<types.output.ServiceTaskSpec> };
  const { networksAdvanceds, containerSpec } = taskSpec ?? {};
  return [
    id ?? outputs["id"],
    ...(networksAdvanceds ?? []).map((network) => network.id),
    ...(containerSpec?.secrets ?? []).map(({ secretId }) => secretId),
    ...(containerSpec?.configs ?? []).map(({ configId }) => configId),
  ].filter((value) => typeof value === "string");
}
