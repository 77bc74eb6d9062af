/** What a stack's state says, for the program and for the commands. */
import type { types } from "@pulumi/docker";
import { defaultHost, type EngineHost } from "../../docker/host.ts";
import type { ImageBuild } from "../../docker/images/build.ts";
import type { NamedEngine } from "../../docker/scope.ts";
import {
  backendLabel,
  engineLabel,
  generationLabel,
  labelsOf,
  type Owner,
  ownerLabel,
  projectLabel,
  specLabel,
  stackLabel,
  stateLabel,
} from "../../naming/labels.ts";
import { leavingJoinerOf, nameOn } from "../../naming/names.ts";
import {
  commandType,
  containerType,
  convergenceType,
  dockerProviderType,
  hostAgentType,
  hostContainerType,
  imageType,
  labelIn,
  nameIn,
  neighbourTableType,
  networkType,
  type Outputs,
  processLimitsType,
  type RecordedResource,
  seedType,
  serfImageType,
  serviceType,
  storageType,
  swarmLeaseType,
  volumeType,
} from "../../naming/resourceTypes.ts";
import type { ImageBuilder } from "../../serf/image.ts";
import type { Member } from "../../serf/members.ts";
import type { HostAgentKind } from "../../settings/types.ts";
import type { SwarmFormationInput } from "../swarm/convergence.ts";
import { addressesIn, allocationIn, type Container } from "./addresses.ts";

/** With what the name of the provider of one of several engines begins; the engine's name follows. */
export const engineProvider = "engine-";

/**
 * The name of the provider of a stack's engine, of several the first one. Its beginning makes Pulumi treat it as a
 * default provider, so that a preview does not list it among the changes.
 */
export const defaultProvider = "default-engine";

/** What a stack's state says. An empty one belongs to a stack that has not been deployed yet. */
export type RecordedState = ReturnType<typeof readRecordedState>;

export function readRecordedState(all: readonly RecordedResource[]) {
  // Pulumi tells a program only these.
  const resources = all.filter((one) => !one.delete).map(namedResource);
  const ofType = (type: string) =>
    resources.filter((one) => one.type === type).map(({ outputs }) => outputs);
  const isThere = (type: string) => ofType(type).length > 0;
  const component = (type: string, output: string) => {
    const value = ofType(type)[0]?.[output];
    return typeof value === "string" ? value : undefined;
  };
  /** By the names on the engine. Empty for an object without one, which was imported or existed before the stack. */
  const generations = (type: string, isOurs: (outputs: Outputs) => boolean = () => true) =>
    byName(ofType(type), (one) => (isOurs(one) && generationOf(one)) || "");
  const builtImages = (commandInputs(resources, /:Command::.*-build$/) as ImageBuild[]).map(
    ({ image, labels }) => [image, labels[generationLabel] ?? ""] as const,
  );
  // A volume with data may be that of an earlier state, whose labels it keeps. The one with the lease never is.
  const own = resources.filter(
    ({ type, outputs }) => type !== volumeType || labelIn(outputs, ownerLabel) !== undefined,
  );
  const labelled = (label: string) =>
    own.map(({ outputs }) => labelIn(outputs, label)).find(Boolean);
  const stack = labelled(stackLabel);
  const provider = resources.find(({ name }) => name === defaultProvider);
  const identity = stack === undefined ? provider?.id : labelled(stateLabel);
  const engineHost = provider && hostIn(provider.outputs);
  const engineHosts = resources.flatMap(engineIn);
  const hasPulled = (engine: NamedEngine) =>
    resources.some(
      // That of a group may have this name as well, but is part of a component.
      ({ type, name, urn }) =>
        type === imageType && name === nameOn(engine, "image") && !urn.includes(serfImageType),
    );
  const containers: readonly (Container & Outputs)[] = ofType(containerType);
  const members = (ofType(convergenceType)[0]?.["members"] ?? []) as readonly Partial<Member>[];
  const hostContainer = isThere(hostContainerType) ? "container" : undefined;
  const hostAgentIn: HostAgentKind | undefined = isThere(hostAgentType) ? "process" : hostContainer;
  return {
    /** The names of the project and the stack when it was deployed; undefined if nothing is deployed. */
    project: labelled(projectLabel),
    stack,
    /** As what is deployed carries it. If nothing is: the provider's ID, which a program does not learn from its state. */
    identity,
    /** Whether the state has the provider whose ID is its identity. */
    hasProvider: provider !== undefined,
    /** Whether it has more than what Pulumi keeps of an empty stack. */
    hasResources: all.some(({ type }) => /^(docker|command):/.test(type)),
    hasServices: isThere(swarmLeaseType),
    /** The IDs on the engine of everything that is deployed; see `idsIn`. */
    ids: new Set(all.flatMap(idsIn)),
    /** All of the cluster's resources, with their secrets decoded, for what a layer has recorded. */
    resources,
    /** The names of the command resources. */
    commands: new Set(resources.flatMap(({ type, name }) => (type === commandType ? name : []))),
    containers: generations(containerType),
    /** By container name. */
    containerIds: byName(containers, ({ id }) => id as string | undefined),
    /** The hashes of the containers' descriptions, by container name. */
    specs: byName(containers, (container) => labelIn(container, specLabel)),
    networks: generations(networkType),
    /** Those of an earlier state have none. */
    volumes: generations(volumeType, (one) => (labelIn(one, stateLabel) ?? identity) === identity),
    /** By name and tag. A refresh drops an image that is gone, but not the command that has built it and must run again. */
    images: new Map([...builtImages, ...generations(imageType)]),
    addresses: addressesIn(containers),
    /** The containers' engines, by container name. The only one of a stack has no name. */
    engines: byName(containers, (container): Partial<NamedEngine> => {
      const name = labelIn(container, engineLabel);
      if (name === undefined) return { ...engineHost };
      return engineHosts.find((one) => one.name === name) ?? { name };
    }),
    /** The joiners that leave in turn, by the names of their resources. */
    departures: new Set(resources.flatMap(({ name }) => leavingJoinerOf(name) ?? [])),
    /** The engine on which the stack was brought up; undefined if it was not. */
    engineHost,
    /** Those that have something of the stack, if it has several. */
    engineHosts,
    /** The names of those that have pulled the stack's image: all but the first. */
    pulledOn: new Set(engineHosts.filter(hasPulled).map(({ name }) => name)),
    allocation: allocationIn(ofType),
    owner: labelled(ownerLabel),
    backend: labelled(backendLabel),
    /** The members' tags, by member name, as of the last `up`. */
    tags: new Map(members.map(({ name = "", tags = {} }) => [name, tags])),
    /** The generations of components; the first is that of what the members share, their configurations and keys. */
    cluster: component(storageType, "generation"),
    processLimits: component(processLimitsType, "generation"),
    hostProcess: component(hostAgentType, "generation"),
    neighbourTable: component(neighbourTableType, "generation"),
    /** What the gate of a Swarm's services waited for; undefined if the members are not services. */
    formation: commandInputs(resources, /:Command::formation$/)[0] as
      SwarmFormationInput | undefined,
    /** The logins to registries that services have themselves, by the names of their resources. */
    logins: new Map(
      resources
        .filter(({ type, outputs }) => type === serviceType && outputs["auth"])
        .map(({ name, outputs }) => [name, outputs["auth"]]),
    ),
    /** `host:port` at which the host reaches the seed. */
    endpoint: component(seedType, "endpoint"),
    hostAgentIn,
    builder: component(serfImageType, "builder") as ImageBuilder | undefined,
    /** The stand-ins for the base images, if the image was built on a host that reaches no registry. */
    fallbacks: {
      builderImage: component(serfImageType, "standInBuilder"),
      runtimeImage: component(serfImageType, "standInRuntime"),
    },
  };
}

/** The JSON input of each command whose URN matches. */
export function commandInputs(resources: readonly RecordedResource[], command: RegExp): unknown[] {
  return resources.flatMap(({ urn, outputs: { stdin } = {} }) =>
    command.test(urn) && typeof stdin === "string" ? [JSON.parse(stdin) as unknown] : [],
  );
}

/** What is a state's own: under the name that the stack had when it was brought up. */
export function recordedOwner(
  { project, stack }: { readonly project: string; readonly stack: string },
  recorded: Pick<RecordedState, "stack" | "identity" | "ids">,
): Owner {
  const labels = labelsOf(project, recorded.stack ?? stack, recorded.identity);
  return { labels, recorded: recorded.ids };
}

type NamedResource = ReturnType<typeof namedResource>;

function namedResource(resource: RecordedResource) {
  const all = Object.entries(resource.outputs ?? {}).map(([key, value]) => [
    key,
    decodeSecret(value),
  ]);
  // Of what was imported, the provider has not read everything, and the state has null for the rest.
  const read = all.filter(([, value]) => value !== null);
  const outputs = Object.fromEntries(read) as Outputs;
  return { ...resource, outputs, name: nameIn(resource.urn) };
}

/** An exported state has the text of a secret within an object, or only what it is encrypted to, which says nothing here. */
export function decodeSecret(value: unknown): unknown {
  const { [signatureKey]: signature, plaintext = "null" } = (value ?? {}) as Outputs;
  return signature === secretSignature ? (JSON.parse(String(plaintext)) as unknown) : value;
}

// Source: https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/nodejs/runtime/rpc.ts
const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

/** A provider is in the state as long as a resource of its engine is. */
function engineIn({ type, name, outputs }: NamedResource): NamedEngine[] {
  const isOfEngine = type === dockerProviderType && name.startsWith(engineProvider);
  if (!isOfEngine || !outputs["host"]) return [];
  return [{ name: name.slice(engineProvider.length), ...hostIn(outputs) }];
}

/** The state does not name the engine of Docker's own default. */
function hostIn(provider: Outputs): EngineHost {
  const { host = defaultHost, certPath } = provider as Partial<EngineHost>;
  return { host, ...(certPath && { certPath }) };
}

function byName<T>(all: readonly Outputs[], read: (outputs: Outputs) => T): ReadonlyMap<string, T> {
  const named = all.filter(({ name }) => typeof name === "string");
  return new Map(named.map((one) => [one["name"] as string, read(one)]));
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
 * The ID of a thing on the engine; of a service also those of the networks, secrets and configurations that it uses, which
 * Pulumi drops from the state when it cannot read them.
 */
function idsIn({ type, id, outputs = {} }: RecordedResource): string[] {
  if (!type.startsWith("docker:")) return [];
  // Commands read the state without its passphrase: something secret in it makes one text of it all.
  const { taskSpec } = outputs as { taskSpec?: Partial<types.output.ServiceTaskSpec> };
  const { networksAdvanceds, containerSpec } = taskSpec ?? {};
  return [
    id ?? outputs["id"],
    ...(networksAdvanceds ?? []).map((network) => network.id),
    ...(containerSpec?.secrets ?? []).map(({ secretId }) => secretId),
    ...(containerSpec?.configs ?? []).map(({ configId }) => configId),
  ].filter((one) => typeof one === "string");
}
