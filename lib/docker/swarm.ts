/** Reads the state of a Swarm from a manager. */
import { UserError } from "../system/errors.ts";
import { retry } from "../system/poll.ts";
import type { Labels } from "../naming/labels.ts";
import { taskName } from "../naming/names.ts";
import { EngineError, query } from "./api.ts";
import type { Engine } from "./engine.ts";
import type { FoundLabels } from "./found.ts";
import { labelFilter } from "./inventory.ts";
import { removeIfExists } from "./requests.ts";

const paths = { service: "/services", secret: "/secrets", configuration: "/configs" } as const;

/** A service, secret or config. */
export interface SwarmObject {
  readonly kind: keyof typeof paths;
  readonly id: string;
  readonly name: string;
  readonly labels: FoundLabels;
  /** The creation time in milliseconds, by the manager's clock. */
  readonly created: number;
  /** The status of a service's last update. Absent if the service was never updated. */
  readonly update?: { readonly State?: string; readonly Message?: string };
}

/** A task, in the shape of its container. The Serf member has the name of that container. */
export type SwarmTask = Readonly<ReturnType<typeof taskFrom>>;

export type SwarmNode = Readonly<Awaited<ReturnType<typeof listNodes>>[number]>;

/** A stack's services and tasks, and all nodes of the Swarm. */
export interface Swarm {
  readonly services: SwarmObject[];
  readonly tasks: SwarmTask[];
  readonly nodes: SwarmNode[];
}

/** Identifies a stack's objects in a Swarm by the stack's network and labels. */
export interface SwarmPart {
  readonly network: string;
  readonly labels: Labels;
}

/** @throws EngineError when the engine does not answer, is not a manager, or the Swarm has no leader. */
export async function readSwarm(engine: Engine, { network, labels }: SwarmPart): Promise<Swarm> {
  const [services, tasks, nodes] = await Promise.all([
    listSwarmObjects(engine, "service", labels),
    list(engine, "/tasks", labels) as Promise<readonly ApiTask[]>,
    listNodes(engine),
  ]);
  return {
    services,
    tasks: tasks.map((task) => taskFrom(engine, task, services, nodes, network)),
    nodes,
  };
}

/** @param labels only objects with all of these labels are listed. Default: no filter. */
export async function listSwarmObjects(
  engine: Engine,
  kind: keyof typeof paths,
  labels: FoundLabels = {},
): Promise<SwarmObject[]> {
  const listed = (await list(engine, paths[kind], labels)) as {
    readonly ID: string;
    readonly CreatedAt: string;
    readonly Spec: { readonly Name: string; readonly Labels?: FoundLabels | null };
    readonly UpdateStatus?: SwarmObject["update"];
  }[];
  return listed.map(({ ID: id, CreatedAt, Spec, UpdateStatus: update }) => ({
    kind,
    id,
    name: Spec.Name,
    labels: Spec.Labels ?? {},
    created: Date.parse(CreatedAt),
    ...(update && { update }),
  }));
}

export async function removeSwarmObjects(
  engine: Engine,
  objects: readonly SwarmObject[],
): Promise<void> {
  for (const { kind, id } of objects) await removeIfExists(engine, `${paths[kind]}/${id}`);
}

/** @param service the ID or name of a replicated service. It is not updated if it has that many replicas. */
export async function scaleService(
  engine: Engine,
  service: string,
  replicas: number,
): Promise<void> {
  const path = `/services/${service}`;
  const { Version, Spec } = (await engine.client.request({ method: "GET", path })) as {
    readonly Version: { readonly Index: number };
    readonly Spec: { readonly Mode: { readonly Replicated?: { readonly Replicas?: number } } };
  };
  if (Spec.Mode.Replicated?.Replicas === replicas) return;
  const parameters = query({ version: Version.Index, registryAuthFrom: "spec" });
  const body = { ...Spec, Mode: { Replicated: { Replicas: replicas } } };
  await engine.client.request({ method: "POST", path: `${path}/update?${parameters}`, body });
}

export async function listNodes(engine: Engine) {
  const listed = (await list(engine, "/nodes")) as {
    readonly ID: string;
    readonly Spec: { readonly Availability: string; readonly Labels?: FoundLabels | null };
    readonly Description: { readonly Hostname: string };
    readonly Status: { readonly State: string };
  }[];
  return listed.map(({ ID, Spec, Description, Status }) => ({
    id: ID,
    name: Description.Hostname,
    /** The labels set with `docker node update --label-add`. */
    labels: Spec.Labels ?? {},
    /** Whether the node accepts tasks: `active`, `pause` or `drain`. */
    availability: Spec.Availability,
    state: Status.State,
  }));
}

async function list(engine: Engine, path: string, labels: FoundLabels = {}): Promise<unknown> {
  const label = labelFilter(labels);
  const filters = label.length === 0 ? "" : `?${query({ filters: { label } })}`;
  return await engine.client.request({ method: "GET", path: path + filters });
}

/** The fields of the Docker API's task object that are used here. */
export interface ApiTask {
  readonly ID: string;
  readonly ServiceID: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly DesiredState: string;
  readonly Status: {
    readonly State: string;
    readonly Timestamp?: string;
    readonly Err?: string;
  };
  readonly Spec: { readonly ContainerSpec?: { readonly Labels?: FoundLabels | null } };
  readonly NetworksAttachments?:
    | readonly {
        readonly Network: { readonly Spec: { readonly Name: string } };
        readonly Addresses?: readonly string[] | null;
      }[]
    | null;
}

export function taskFrom(
  engine: Engine,
  task: ApiTask,
  services: readonly SwarmObject[],
  nodes: readonly SwarmNode[],
  network: string,
) {
  const { ID: id, ServiceID: service, NodeID, Status, NetworksAttachments } = task;
  const attachment = (NetworksAttachments ?? []).find(
    ({ Network }) => Network.Spec.Name === network,
  );
  const serviceName = services.find((candidate) => candidate.id === service)?.name ?? service;
  // Swarm gives a task of a global service, which has no slot, its node's ID instead.
  const slot = String(task.Slot ?? NodeID);
  return {
    /** The manager that lists the task. */
    engine,
    id,
    name: taskName(serviceName, slot, id),
    isRunning: Status.State === "running",
    state: Status.State,
    labels: task.Spec.ContainerSpec?.Labels ?? {},
    address: attachment?.Addresses?.[0]?.replace(/\/.*/, ""),
    published: [],
    service,
    slot,
    node: nodes.find((candidate) => candidate.id === NodeID),
    isWanted: task.DesiredState === "running",
    error: Status.Err,
    since: Status.Timestamp ?? "",
  };
}

/** The task that has failed most recently. Swarm keeps only the last five tasks of each replica, with their logs. */
export function lastFailedTask(tasks: readonly SwarmTask[]): SwarmTask | undefined {
  return tasks
    .filter(({ error }) => error)
    .toSorted((a, b) => a.since.localeCompare(b.since))
    .at(-1);
}

/** An engine's Swarm membership, as reported by `GET /info`. */
export interface SwarmMembership {
  readonly LocalNodeState: string;
  readonly ControlAvailable: boolean;
  /** The engine's node ID. Absent if the engine is not in a Swarm. */
  readonly NodeID?: string;
}

export async function swarmMembership(engine: Engine): Promise<SwarmMembership> {
  const info = await engine.client.request({ method: "GET", path: "/info" });
  return (info as { readonly Swarm: SwarmMembership }).Swarm;
}

/** Milliseconds to wait for a leader. A Swarm has no leader for a few seconds when a manager rejoins. */
const leaderTimeout = 60_000;

/** Waits until the Swarm has a leader. Without a leader, the Swarm's state cannot be read. */
export async function requireLeader(engine: Engine): Promise<void> {
  const isManager = async () =>
    (await swarmMembership(engine).catch(() => undefined))?.ControlAvailable !== false;
  try {
    await retry(() => engine.client.request({ method: "GET", path: "/nodes" }), {
      isTransient: async (error) => error instanceof EngineError && (await isManager()),
      timeout: leaderTimeout,
      interval: 1000,
    });
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    throw new UserError(
      `The engine cannot say what its Swarm has, so nothing was changed: ${error.message}\n` +
        "Bring back more than half of the Swarm's managers, or name one that answers in dockerHost.",
    );
  }
}
