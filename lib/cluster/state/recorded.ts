/** Reads a stack's state, for the Pulumi program and for the CLI commands. */
import type { types } from "@pulumi/docker";
import { defaultHost, type EngineHost, type NamedEngine } from "../../docker/host.ts";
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
import {
  commandType,
  containerType,
  convergenceType,
  dockerProviderType,
  formationType,
  hostAgentType,
  hostContainerType,
  imageType,
  labelIn,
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
import type { HostAgentKind } from "../../settings/types.ts";
import { addressesIn, allocationIn, type Container } from "./addresses.ts";
import { commandInputs } from "./commands.ts";
import { declaredIn } from "./declared.ts";
import { select, type StateResource, stateResources } from "./resources.ts";

/** What a stack's state records. The state is empty if the stack has not been deployed yet. */
export type RecordedState = Readonly<ReturnType<typeof readRecordedState>>;

export function readRecordedState(allResources: readonly RecordedResource[]) {
  const resources = stateResources(allResources);
  const ofType: OfType = (type) => select(resources, { type }).map(({ outputs }) => outputs);
  const owner = ownerIn(resources);
  const [convergence] = commandInputs(resources, convergenceType);
  return {
    ...owner,
    ...enginesIn(resources),
    ...containersIn(ofType(containerType)),
    ...generationsIn(resources, ofType, owner.identity),
    ...componentsIn(ofType),
    /** Whether the state has more resources than Pulumi keeps for an empty stack. */
    hasResources: allResources.some(({ type }) => /^(docker|command):/.test(type)),
    declared: declaredIn(resources),
    /** The Docker IDs of all deployed objects; see {@link idsIn}. */
    ids: new Set(allResources.flatMap(idsIn)),
    /** All of the cluster's resources, from which layers read what they recorded. */
    resources,
    /** The names of the command resources. */
    commands: new Set(select(resources, { type: commandType }).map(({ name }) => name)),
    allocation: allocationIn(ofType),
    /** The input of the last convergence check that has passed. */
    convergence,
    /** The tags that the last `up` declared, by member name. */
    tags: new Map(convergence?.expected.map(({ name, tags }) => [name, tags])),
    /** The input of the convergence check for Swarm services; undefined if the members are not services. */
    formation: commandInputs(resources, formationType).at(0),
    /** The registry credentials that are set on services, by resource name. */
    logins: new Map(
      select(resources, { type: serviceType }).map(({ name, outputs }) => [name, outputs["auth"]]),
    ),
  };
}

/** Returns the outputs of the resources of a type. */
type OfType = (type: string) => Outputs[];

function ownerIn(resources: readonly StateResource[]) {
  // A data volume may come from an earlier state and keep its labels. The volume with the ownership record never does.
  const current = resources.filter(
    ({ type, outputs }) => type !== volumeType || labelIn(outputs, ownerLabel) !== undefined,
  );
  const findLabel = (label: string) =>
    current.map(({ outputs }) => labelIn(outputs, label)).find(Boolean);
  const stack = findLabel(stackLabel);
  const provider = providerOf(resources, undefined);
  return {
    /** The names of the project and the stack when it was deployed; undefined if nothing is deployed. */
    project: findLabel(projectLabel),
    stack,
    /**
     * The state identity in the labels of the deployed objects. If nothing is deployed, the provider's ID, which a
     * Pulumi program cannot read from its state.
     */
    identity: stack === undefined ? provider?.id : findLabel(stateLabel),
    /** Whether the state has the provider whose ID is its identity. */
    hasProvider: provider !== undefined,
    owner: findLabel(ownerLabel),
    backend: findLabel(backendLabel),
  };
}

/** @param engine undefined for the provider that every stack has, for its only or first Docker engine. */
export function providerOf(
  resources: readonly StateResource[],
  engine: string | undefined,
): StateResource | undefined {
  const providers = select(resources, { type: dockerProviderType, role: "provider" });
  return providers.find(({ identity }) => identity!.engine === engine);
}

function enginesIn(resources: readonly StateResource[]) {
  const provider = providerOf(resources, undefined);
  const engineHost = provider && hostIn(provider.outputs);
  const engineHosts = select(resources, { type: dockerProviderType, role: "provider" }).flatMap(
    engineIn,
  );
  const containers = select(resources, { type: containerType }).map(({ outputs }) => outputs);
  return {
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
    /** The members' images on all engines but the first, which has built them. */
    pulledImages: select(resources, { type: imageType, role: "pulledImage" }).map(
      ({ name, identity, outputs }) => ({
        resource: name,
        engine: identity!.engine,
        ref: outputs["name"],
      }),
    ),
  };
}

/** All by container name. */
function containersIn(containers: readonly (Container & Outputs)[]) {
  return {
    containerIds: byName(containers, ({ id }) => id as string | undefined),
    /** The names under which the containers' agents are members. */
    memberNames: byName(
      containers,
      (container) => labelIn(container, memberNameLabel) ?? String(container["name"]),
    ),
    /** The hashes of the containers' descriptions. */
    specs: byName(containers, (container) => labelIn(container, specLabel)),
    addresses: addressesIn(containers),
  };
}

/** By Docker name. Empty for an object without a generation, which was imported or predates the stack. */
function generationsIn(
  resources: readonly StateResource[],
  ofType: OfType,
  identity: string | undefined,
) {
  const generations = (type: string, isOurs: (outputs: Outputs) => boolean = () => true) =>
    byName(ofType(type), (outputs) => (isOurs(outputs) && generationOf(outputs)) || "");
  const builtImages = commandInputs(resources, "imageBuild").map(
    ({ image, labels }) => [image, labels[generationLabel] ?? ""] as const,
  );
  return {
    containers: generations(containerType),
    networks: generations(networkType),
    /** Volumes from an earlier state have an empty generation. */
    volumes: generations(
      volumeType,
      (outputs) => (labelIn(outputs, stateLabel) ?? identity) === identity,
    ),
    /** By name and tag. A refresh drops a missing image, but not the command that built it, which must run again. */
    images: new Map([...builtImages, ...generations(imageType)]),
  };
}

function componentsIn(ofType: OfType) {
  const hasType = (type: string) => ofType(type).length > 0;
  const outputOf = (type: string, output: string) => {
    const value = ofType(type)[0]?.[output];
    return typeof value === "string" ? value : undefined;
  };
  const hostContainer = hasType(hostContainerType) ? "container" : undefined;
  const hostAgentIn: HostAgentKind | undefined = hasType(hostAgentType) ? "process" : hostContainer;
  const fallbacks: FallbackImages = {
    builderImage: outputOf(serfImageType, "standInBuilder"),
    runtimeImage: outputOf(serfImageType, "standInRuntime"),
  };
  return {
    hasServices: hasType(swarmOwnershipType),
    /** The generations of components. `cluster` covers the configurations and keys that the members share. */
    cluster: outputOf(storageType, "generation"),
    hostProcess: outputOf(hostAgentType, "generation"),
    neighbourTable: outputOf(neighbourTableType, "generation"),
    /** `host:port` at which the host reaches the seed. */
    endpoint: outputOf(seedType, "endpoint"),
    hostAgentIn,
    builder: outputOf(serfImageType, "builder") as ImageBuilder | undefined,
    /** The fallback base images, if the image was built on a host that cannot reach a registry. */
    fallbacks,
  };
}

/** Undefined if nothing is deployed. A refused first `up` records a provider, but nothing on its engine. */
export function deployedEngine(resources: readonly RecordedResource[]): EngineHost | undefined {
  const { hasResources, engineHost } = readRecordedState(resources);
  return hasResources ? engineHost : undefined;
}

/** The owner of a state's objects, under the name that the stack had when it was deployed. */
export function recordedOwner(
  { project, stack }: { readonly project: string; readonly stack: string },
  recorded: Pick<RecordedState, "stack" | "identity" | "ids">,
): Owner {
  const labels = labelsOf(project, recorded.stack ?? stack, recorded.identity);
  return { labels, recorded: recorded.ids };
}

/** A provider is in the state as long as a resource of its engine is. */
function engineIn({ identity, outputs }: StateResource): NamedEngine[] {
  const name = identity!.engine;
  return name === undefined || !outputs["host"] ? [] : [{ name, ...hostIn(outputs) }];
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
