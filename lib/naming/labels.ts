export const projectLabel = "serf.project";

export const stackLabel = "serf.stack";

/** The identity of the state to which an object belongs; see {@link Owner}. */
export const stateLabel = "serf.state";

/** The labels of everything that belongs to a stack on an engine. They must never change. */
export type Labels = Readonly<Record<typeof projectLabel | typeof stackLabel, string>> & {
  /** Missing in state format 1. */
  readonly [stateLabel]?: string;
};

/** @param state the identity of the stack's state. Default: omitted, so the labels match any state or none. */
export function labelsOf(project: string, stack: string, state?: string): Labels {
  return {
    [projectLabel]: project,
    [stackLabel]: stack,
    ...(state !== undefined && { [stateLabel]: state }),
  };
}

/** The labels that all states of the stack have in common. */
export function ofAnyState(labels: Labels): Labels {
  return labelsOf(labels[projectLabel], labels[stackLabel]);
}

/** On a container: the role of its agent, `writer`, `trial`, or one of the roles below. */
export const roleLabel = "serf.role";

export const agentRoles = ["seed", "joiner", "host"] as const;

export type AgentRole = (typeof agentRoles)[number];

export function isAgentRole(role: unknown): boolean {
  return agentRoles.some((agentRole) => agentRole === role);
}

// The roles of other containers: a user's app, its `release` command, a scheduled job, the scheduler, the port proxy
// that holds a host port for several balancers, and the proxy that holds a group's stable address.
export const appRole = "app";
export const releaseRole = "release";
export const jobRole = "job";
export const schedulerRole = "clock";
export const portProxyRole = "port";
export const proxyRole = "proxy";

/**
 * Whether a container with this role runs an app, one of its jobs or its `release` command, and so may have the app's
 * data. A workload has the role of its agent, and {@link workloadLabel}.
 */
export function isAppRole(role: string | undefined): boolean {
  return role === appRole || role === jobRole || role === releaseRole;
}

// On an app's container: its image name with the tag, the member it runs beside, and whether it stops before its
// replacement starts.
export const appLabel = "serf.app";
export const memberLabel = "serf.member";
export const stopFirstLabel = "serf.stop-first";

/** On an app's container whose health check is the setting `checkCommand`, and not that of its image. */
export const checkCommandLabel = "serf.check-command";

/** On a volume that an app's settings name: the folder for which it was created. */
export const pathLabel = "serf.path";

/** On a volume that no setting names: the folder of the image for which it was created. */
export const imageFolderLabel = "serf.image-folder";

/** On the volume that holds the record of `lib/cluster/data/lastUse.ts`. */
export const lastUseLabel = "serf.last-use";

/** On the image of a workload's members, and so on their containers: the user's image, as JSON. */
export const baseImageLabel = "serf.base-image";

/** On the container of an app or a workload: a JSON list of the folders that need not last. */
export const scratchLabel = "serf.scratch";

/**
 * On a data volume: the stack's owner when the volume was created. {@link ownerLabel} is only on the ownership record.
 */
export const creatorLabel = "serf.creator";

/** On the temporary container through which a backup or a restore reaches volumes. */
export const copierLabel = "serf.copier";

/** On the temporary container with which a backup pauses another: the ID of that one. */
export const pausesLabel = "serf.pauses";

/** On the volume that holds the record of a restore, and on the container that keeps it; see `lib/cluster/data/backup/journal.ts`. */
export const restoreLabel = "serf.restore";

// On a job's container: the time zone and schedule in the format of `lib/settings/apps/schedule.ts`, and the timeout of
// a run in seconds.
export const scheduleLabel = "serf.schedule";
export const timeoutLabel = "serf.timeout";

/**
 * On an agent's container: the group whose configuration it reads; a group of joiners, `seed` or `host`. On an app's
 * container, and on a volume that was restored or is for a folder of an image: the app's group.
 */
export const groupLabel = "serf.group";

/** On an agent's container, or the service of its task: a hash of its description. */
export const specLabel = "serf.spec";

/** On the container of a member with a workload: the workload's `image`, or the folder of its `build`. */
export const workloadLabel = "serf.workload";

/** On such a container, if the workload has `files`: a hash of their paths, modes and contents. */
export const filesLabel = "serf.files";

/** On such a container, if the workload has templates with `reload: restart`: a hash of their paths and texts. */
export const templatesLabel = "serf.templates";

/** On such a container: how often the values of its secrets have changed. */
export const secretsRevisionLabel = "serf.secrets-revision";

// On the container of an advertised member: its name in Serf, and its gossip port.
export const memberNameLabel = "serf.member-name";
export const gossipPortLabel = "serf.gossip-port";

/** On an agent's container: the name of its engine, if the stack has several. */
export const engineLabel = "serf.engine";

/** How many times the object was recreated; `lib/cluster/observe/generations.ts` explains generations. */
export const generationLabel = "serf.generation";

// On the volume that holds a stack's {@link OwnershipRecord}.
export const ownerLabel = "serf.owner";
export const backendLabel = "serf.backend";
export const ttlLabel = "serf.ttl";
export const portsLabel = "serf.ports";
export const autoPortsLabel = "serf.auto-ports";

/** Converts labels to the list format of Pulumi's container and network resources. */
export function labelList(labels: Readonly<Record<string, string>>) {
  return Object.entries(labels).map(([label, value]) => ({ label, value }));
}

export function hasLabels(
  actual: Readonly<Record<string, string>> | null,
  expected: Labels,
): boolean {
  return Object.entries(expected).every(([key, value]) => actual?.[key] === value);
}

/** The docker client's arguments that select objects with these labels. */
export function labelFilters(labels: Labels): string[] {
  return Object.entries(labels).flatMap(([key, value]) => ["--filter", `label=${key}=${value}`]);
}

/** The inverse of {@link labelList}, for labels read from a state or a preview. */
export function labelsIn(value: unknown): ReadonlyMap<string, string> {
  const labels = Array.isArray(value) ? (value as { label: string; value: string }[]) : [];
  return new Map(labels.map(({ label, value: text }) => [label, text]));
}

// Decides which Docker objects belong to a state.
//
// A stack's names and labels do not prove ownership: two clones, backends or users may have a stack of the same name.
// So every object that a stack creates also carries the identity of its state. The identity is the ID that Pulumi gave
// the provider: random, recorded before the first object is created, and kept for the life of the state.

/** A state's labels and the objects it is known to own. */
export interface Owner {
  /** Includes the state's identity, except in state format 1. */
  readonly labels: Labels;
  /** The IDs of the Docker objects recorded in the state; a volume's ID is its name. */
  readonly recorded: ReadonlySet<string>;
}

export interface Labelled {
  /** For a volume, its name. */
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The IDs of its networks. Default: none. */
  readonly networks?: readonly string[];
}

/**
 * Whether an object belongs to the state. Labels cannot be changed without replacing an object, so a stack that
 * began in state format 1 never gets an identity. Such a stack owns the recorded objects, and the objects on a recorded
 * network.
 */
export function owns({ labels, recorded }: Owner, object: Labelled): boolean {
  if (!hasLabels(object.labels, labels)) return false;
  if (labels[stateLabel] !== undefined) return true;
  const isRecorded = [object.id, ...(object.networks ?? [])].some((id) => recorded.has(id));
  return object.labels[stateLabel] === undefined && isRecorded;
}

/** Who owns a stack, for how long, and which ports it uses on the engine's host. */
export interface OwnershipRecord {
  /** The user who first deployed the stack, or the configured owner. */
  readonly owner: string;
  /**
   * The backend that stores the stack's state, for users and for finding a lost state; undefined if no backend was
   * named when the stack was created.
   */
  readonly backend: string | undefined;
  /** The time after which the stack may be destroyed, for example `8h`; undefined if it never expires. */
  readonly ttl: string | undefined;
  /** Default: none. */
  readonly ports?: readonly number[];
  /** The published ports that were chosen for `auto`. Default: none. */
  readonly autoPorts?: Readonly<Record<string, number>> | undefined;
}

/** The labels that identify a data volume's owner, even after the state and the ownership record are gone. */
export function originLabels({ owner, backend }: OwnershipRecord): Record<string, string> {
  return { [creatorLabel]: owner, ...(backend !== undefined && { [backendLabel]: backend }) };
}

export function ownershipLabels(
  labels: Labels,
  { owner, backend, ttl, ports, autoPorts }: OwnershipRecord,
): Record<string, string> {
  return {
    ...labels,
    [ownerLabel]: owner,
    ...(backend !== undefined && { [backendLabel]: backend }),
    ...(ttl !== undefined && { [ttlLabel]: ttl }),
    ...(ports && { [portsLabel]: ports.join(",") }),
    ...(autoPorts && { [autoPortsLabel]: JSON.stringify(autoPorts) }),
  };
}

/** Docker's label on the container of a Swarm's task. */
export const taskLabel = "com.docker.swarm.task.id";
