/** What a resource is to its cluster. The program records it in the state, so roles never change. */
import { type AgentRole, engineLabel, groupLabel, labelsIn, roleLabel } from "./labels.ts";

export interface ResourceIdentity {
  /** The value of the cluster's label `serf.stack`. */
  readonly cluster: string;
  readonly role: Role;
  /** Default: it serves no single group. */
  readonly group?: string | undefined;
  /** The name of its Docker engine. Default: the stack has only one, or it serves no single engine. */
  readonly engine?: string | undefined;
}

/** The identities of resources, by their URNs. */
export type Identities = Readonly<Record<string, ResourceIdentity>>;

/** A component has its type token as its role. A resource without a role of its own has that of its parent. */
export type Role = ComponentType | ContainerRole | OwnRole;

type ComponentType = `serf:${string}`;

/** The label `serf.role` of a container or a service. */
type ContainerRole = AgentRole | "app" | "release" | "job" | "clock" | "port" | "proxy";

type OwnRole =
  // Outside of any component.
  | "provider"
  | "cleanup"
  | "leaveAll"
  | "pulledImage"
  // Commands.
  | "agentsConvergence"
  | "configuration"
  | "gossipKey"
  | "hostCleanup"
  | "imageBuild"
  | "imageRemoval"
  | "leave"
  | "preparation"
  | "rpcToken"
  | "serviceStart"
  | "serviceTrial"
  | "stopRequest"
  | "templateCheck"
  // Data and secrets.
  | "agentData"
  | "dataVolume"
  | "keptVolumes"
  | "keyring";

/** Whether a type token is that of a component of a cluster. */
export function isComponentType(type: string): type is ComponentType {
  return /^serf:(cluster|engines|swarm):/.test(type);
}

/** What the labels of a Docker object say of its resource's identity. */
export function labelledIdentity(list: unknown): Partial<ResourceIdentity> {
  const found = labelsIn(list);
  const parts = Object.entries({ role: roleLabel, group: groupLabel, engine: engineLabel });
  return Object.fromEntries(
    parts.filter(([, label]) => found.has(label)).map(([part, label]) => [part, found.get(label)]),
  );
}
