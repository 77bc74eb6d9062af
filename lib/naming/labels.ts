export const projectLabel = "serf.project";

export const stackLabel = "serf.stack";

/** The identity of the state to which an object belongs; see {@link Owner}. */
export const stateLabel = "serf.state";

/** The labels of everything that belongs to a stack on an engine. They must never change. */
export type Labels = Readonly<Record<typeof projectLabel | typeof stackLabel, string>> & {
  /** Missing on what was created before there were identities. */
  readonly [stateLabel]?: string;
};

/** @param state the identity of the stack's state. Default: that of any state, or of none. */
export function labelsOf(project: string, stack: string, state?: string): Labels {
  return {
    [projectLabel]: project,
    [stackLabel]: stack,
    ...(state !== undefined && { [stateLabel]: state }),
  };
}

/** On a container: the role of its agent, `writer`, `trial`, or one of those below. */
export const roleLabel = "serf.role";

export const agentRoles = ["seed", "joiner", "host"] as const;

export type AgentRole = (typeof agentRoles)[number];

export function isAgentRole(role: unknown): boolean {
  return agentRoles.some((one) => one === role);
}

// The roles of other containers: an app of the users' own, its command `release`, an app with a schedule, what starts such
// apps at their time, what holds a port of the host for several balancers, and what holds the stable address of a group.
export const appRole = "app";
export const releaseRole = "release";
export const jobRole = "job";
export const schedulerRole = "clock";
export const portRole = "port";
export const proxyRole = "proxy";

/** Whether a container with this role runs the user's code, and so may have the user's data. */
export function isWorkloadRole(role: string | undefined): boolean {
  return role === appRole || role === jobRole || role === releaseRole;
}

// On an app's container: the name of its image with the tag, the member beside which it runs, and that it ends before its
// successor starts.
export const appLabel = "serf.app";
export const memberLabel = "serf.member";
export const stopFirstLabel = "serf.stop-first";

/** On a volume that an app's settings name: the folder for which it was created. */
export const pathLabel = "serf.path";

/** On a volume with data: who owned the stack when it was created. {@link ownerLabel} marks the lease alone. */
export const creatorLabel = "serf.creator";

// On a job's container: the time zone and the schedule, as `lib/settings/apps/schedule.ts` writes it, and the most seconds of a run.
export const scheduleLabel = "serf.schedule";
export const timeoutLabel = "serf.timeout";

/** On an agent's container: the group whose configuration it reads; a group of joiners, `seed` or `host`. */
export const groupLabel = "serf.group";

/** On an agent's container, or the service of its task: a hash of its description. */
export const specLabel = "serf.spec";

/** On an agent's container: the name of its engine, if the stack has several. */
export const engineLabel = "serf.engine";

/** How often the labelled object had to be recreated; `lib/cluster/observe/generations.ts` explains generations. */
export const generationLabel = "serf.generation";

// On the lease of a stack; see {@link OwnershipRecord}.
export const ownerLabel = "serf.owner";
export const backendLabel = "serf.backend";
export const ttlLabel = "serf.ttl";
export const portsLabel = "serf.ports";

/** As Pulumi's containers and networks have them. */
export function labelList(labels: Readonly<Record<string, string>>) {
  return Object.entries(labels).map(([label, value]) => ({ label, value }));
}

export function carries(found: Readonly<Record<string, string>> | null, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => found?.[key] === value);
}

/** The docker client's arguments that select objects with these labels. */
export function labelFilters(labels: Labels): string[] {
  return Object.entries(labels).flatMap(([key, value]) => ["--filter", `label=${key}=${value}`]);
}

/** The reverse of {@link labelList}, for what a state or a preview has. */
export function labelsIn(value: unknown): ReadonlyMap<string, string> {
  const labels = Array.isArray(value) ? (value as { label: string; value: string }[]) : [];
  return new Map(labels.map(({ label, value: text }) => [label, text]));
}

// Decides what on an engine belongs to a state.
//
// Names and labels of a stack do not prove it: two clones, two backends or two users may have a stack of the same name.
// So everything that a stack makes also carries the identity of its state. It is the ID that Pulumi gave to the
// provider: random, recorded before the first thing is made, and kept as long as the state is.

/** A state, and what is known to be its own. */
export interface Owner {
  /** With the state's identity, unless the stack was created before there were identities. */
  readonly labels: Labels;
  /** The IDs on the engine that the state has recorded; a volume's is its name. */
  readonly recorded: ReadonlySet<string>;
}

export interface Labelled {
  /** Of a volume, its name. */
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The IDs of its networks. Default: none. */
  readonly networks?: readonly string[];
}

/**
 * Whether an object belongs to the state. Labels cannot be changed without replacing an object, so a stack that was
 * created before there were identities keeps the labels it has: then what is recorded is its own, and what is on a
 * network that is recorded.
 */
export function owns({ labels, recorded }: Owner, found: Labelled): boolean {
  if (!carries(found.labels, labels)) return false;
  if (labels[stateLabel] !== undefined) return true;
  const isRecorded = [found.id, ...(found.networks ?? [])].some((id) => recorded.has(id));
  return found.labels[stateLabel] === undefined && isRecorded;
}

/** Who has a stack, for how long, and which ports it uses on the engine's host. */
export interface OwnershipRecord {
  /** Who brought it up first, or who is named as its owner. */
  readonly owner: string;
  /**
   * The backend that has the stack's state, for people and for finding a state that was lost; undefined for a stack that was
   * created without naming it.
   */
  readonly backend: string | undefined;
  /** The time after which it may be taken down, for example `8h`; undefined if it does not end. */
  readonly ttl: string | undefined;
  /** Default: none. */
  readonly ports?: readonly number[];
}

/** The labels by which a volume with data says whose it is, also when its state and the lease are gone. */
export function originLabels({ owner, backend }: OwnershipRecord): Record<string, string> {
  return { [creatorLabel]: owner, ...(backend !== undefined && { [backendLabel]: backend }) };
}

export function leaseLabels(
  labels: Labels,
  { owner, backend, ttl, ports }: OwnershipRecord,
): Record<string, string> {
  return {
    ...labels,
    [ownerLabel]: owner,
    ...(backend !== undefined && { [backendLabel]: backend }),
    ...(ttl !== undefined && { [ttlLabel]: ttl }),
    ...(ports && { [portsLabel]: ports.join(",") }),
  };
}
