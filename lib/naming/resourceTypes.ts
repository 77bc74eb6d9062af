import { labelsIn } from "./labels.ts";

/**
 * The Pulumi type tokens that are looked up in states, previews and policies. They are part of every URN, so they never
 * change.
 */
export const containerType = "docker:index/container:Container";
export const networkType = "docker:index/network:Network";
export const volumeType = "docker:index/volume:Volume";
export const imageType = "docker:index/remoteImage:RemoteImage";
export const registryImageType = "docker:index/registryImage:RegistryImage";
export const tagType = "docker:index/tag:Tag";
export const serviceType = "docker:index/service:Service";
export const serviceConfigType = "docker:index/serviceConfig:ServiceConfig";
export const secretType = "docker:index/secret:Secret";
export const dockerProviderType = "pulumi:providers:docker";
export const commandType = "command:local:Command";

export const appType = "serf:cluster:App";
export const appServiceType = "serf:swarm:AppService";
export const balancerImageType = "serf:cluster:BalancerImage";
/** A cluster that is a component of another Pulumi program. */
export const clusterType = "serf:index:SerfCluster";
export const clusterSecretsType = "serf:cluster:ClusterSecrets";
export const convergenceType = "serf:cluster:Convergence";
export const formationType = "serf:swarm:Formation";
export const hostAgentType = "serf:cluster:HostAgent";
export const hostContainerType = "serf:cluster:HostContainer";
export const joinersType = "serf:cluster:Joiners";
export const keyRotationType = "serf:swarm:KeyRotation";
export const memberEventsType = "serf:cluster:MemberEvents";
export const neighbourTableType = "serf:cluster:NeighbourTable";
export const noticeType = "serf:cluster:Notice";
export const ownershipType = "serf:cluster:Lease";
export const renderedTemplatesType = "serf:cluster:RenderedTemplates";
export const protectionType = "serf:cluster:Protection";
export const releaseType = "serf:cluster:Release";
export const resourceRecordType = "serf:cluster:ResourceRecord";
export const seedType = "serf:cluster:Seed";
export const serfImageType = "serf:cluster:SerfImage";
export const storageType = "serf:cluster:Storage";
export const swarmOwnershipType = "serf:swarm:Lease";
export const workloadImageType = "serf:cluster:WorkloadImage";

/** A resource in a state. A program that reads its own state gets only the outputs from Pulumi. */
export interface RecordedResource {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  readonly inputs?: Outputs;
  readonly outputs?: Outputs;
  /** Whether Pulumi refuses to delete it. Default: false. */
  readonly protect?: boolean;
  /** Whether it is kept when the stack is destroyed. Default: false. */
  readonly retainOnDelete?: boolean;
  /** Whether the resource has been replaced and is pending deletion. Default: false. */
  readonly delete?: boolean;
  /** The URNs of the resources that precede it in a valid state. */
  readonly parent?: string;
  readonly dependencies?: readonly string[];
  readonly deletedWith?: string;
}

export type Outputs = Readonly<Record<string, unknown>>;

/** Empty if the value is no list. Commands read the state without its passphrase, so a secret list is a single string to them. */
export function listIn(value: unknown): Outputs[] {
  return Array.isArray(value) ? (value as Outputs[]) : [];
}

/** The outputs of the container with this Docker name; empty if the state has none. */
export function recordedContainer(resources: readonly RecordedResource[], name: string): Outputs {
  const containers = resources.filter(({ type }) => type === containerType);
  return containers.find(({ outputs }) => outputs?.["name"] === name)?.outputs ?? {};
}

export function labelIn({ labels }: Outputs, label: string): string | undefined {
  return labelsIn(labels).get(label);
}

/**
 * The Pulumi SDK's placeholder for a string that is unknown during a preview because another resource provides it
 * (`unknownValue` in https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/nodejs/runtime/rpc.ts).
 */
export const unknownString = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** Whether any string in a JSON value is, or contains, {@link unknownString}. */
export function containsUnknown(value: object): boolean {
  return JSON.stringify(value).includes(unknownString);
}

/** Marks a composed string as unknown if any of its parts is unknown. */
export function orUnknown(text: string): string {
  return text.includes(unknownString) ? unknownString : text;
}
