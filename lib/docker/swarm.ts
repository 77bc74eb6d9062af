/** What a manager of a Swarm says that the Swarm has. */
import { UserError } from "../host/errors.ts";
import { pause } from "../host/run.ts";
import type { Labels } from "../naming/labels.ts";
import { taskName } from "../naming/names.ts";
import { engine, EngineError, query } from "./api.ts";
import { demultiplex } from "./exec.ts";
import type { FoundLabels } from "./found.ts";
import { removeIfExists } from "./requests.ts";

const paths = { service: "/services", secret: "/secrets", configuration: "/configs" } as const;

/** A service, or what services use. */
export type SwarmObject = Awaited<ReturnType<typeof listInSwarm>>[number];

/** A task. It looks like the container that it has on its node, under whose name its member is known. */
export type SwarmTask = ReturnType<typeof taskFrom>;

export type SwarmNode = Awaited<ReturnType<typeof listNodes>>[number];

/** A stack's part of a Swarm, with all nodes. */
export type Swarm = Awaited<ReturnType<typeof readSwarm>>;

/** The stack whose part of a Swarm is meant, by its network and its labels. */
export interface SwarmPart {
  readonly network: string;
  readonly labels: Labels;
}

/** @throws EngineError when the engine does not answer, is no manager, or the Swarm has no leader. */
export async function readSwarm({ network, labels }: SwarmPart) {
  const [services, tasks, nodes] = await Promise.all([
    listInSwarm("service", labels),
    list("/tasks", labels) as Promise<readonly ApiTask[]>,
    listNodes(),
  ]);
  return { services, tasks: tasks.map((task) => taskFrom(task, services, nodes, network)), nodes };
}

/** @param labels those that are wanted have all of them. Default: all are wanted. */
export async function listInSwarm(kind: keyof typeof paths, labels: FoundLabels = {}) {
  const found = (await list(paths[kind], labels)) as {
    readonly ID: string;
    readonly CreatedAt: string;
    readonly Spec: { readonly Name: string; readonly Labels?: FoundLabels | null };
    readonly UpdateStatus?: { readonly State?: string; readonly Message?: string };
  }[];
  return found.map(({ ID: id, CreatedAt, Spec, UpdateStatus: update }) => ({
    kind,
    id,
    name: Spec.Name,
    labels: Spec.Labels ?? {},
    /** In milliseconds of the manager's clock. */
    created: Date.parse(CreatedAt),
    /** How the last update of a service stands. Default: there was none. */
    ...(update && { update }),
  }));
}

export async function removeEach(things: readonly SwarmObject[]): Promise<void> {
  for (const { kind, id } of things) await removeIfExists(`${paths[kind]}/${id}`);
}

export async function listNodes() {
  const found = (await list("/nodes")) as {
    readonly ID: string;
    readonly Spec: { readonly Availability: string; readonly Labels?: FoundLabels | null };
    readonly Description: { readonly Hostname: string };
    readonly Status: { readonly State: string };
  }[];
  return found.map(({ ID, Spec, Description, Status }) => ({
    id: ID,
    name: Description.Hostname,
    /** Those that `docker node update --label-add` gave it. */
    labels: Spec.Labels ?? {},
    /** Whether it takes tasks: `active`, `pause` or `drain`. */
    availability: Spec.Availability,
    state: Status.State,
  }));
}

async function list(path: string, labels: FoundLabels = {}): Promise<unknown> {
  const label = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const filters = label.length === 0 ? "" : `?${query({ filters: { label } })}`;
  return await engine({ method: "GET", path: path + filters });
}

/** A task in the part of the engine's form that is used here. */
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
  task: ApiTask,
  services: readonly SwarmObject[],
  nodes: readonly SwarmNode[],
  network: string,
) {
  const { ID: id, ServiceID: service, NodeID, Status, NetworksAttachments } = task;
  const attached = (NetworksAttachments ?? []).find(({ Network }) => Network.Spec.Name === network);
  // Swarm gives a task of a global service, which has no slot, its node's ID instead.
  const slot = String(task.Slot ?? NodeID);
  return {
    id,
    name: taskName(services.find((one) => one.id === service)?.name ?? service, slot, id),
    isRunning: Status.State === "running",
    state: Status.State,
    labels: task.Spec.ContainerSpec?.Labels ?? {},
    address: attached?.Addresses?.[0]?.replace(/\/.*/, ""),
    published: [],
    service,
    slot,
    node: nodes.find((one) => one.id === NodeID),
    isWanted: task.DesiredState === "running",
    fault: Status.Err,
    since: Status.Timestamp ?? "",
  };
}

/** The last lines of a task's log; empty if it has none, or its node does not answer. */
export async function taskLog(task: string, lines: number): Promise<string> {
  const path = `/tasks/${task}/logs?${query({ stdout: "1", stderr: "1", tail: String(lines) })}`;
  const log = await engine({ method: "GET", path, timeout: 5000 }).catch(() => undefined);
  if (!Buffer.isBuffer(log)) return "";
  const { stdout, stderr } = demultiplex(log);
  return `${stdout}${stderr}`.trim();
}

/** The part of an engine in a Swarm, as of `GET /info`. */
export interface SwarmMembership {
  readonly LocalNodeState: string;
  readonly ControlAvailable: boolean;
  /** Its ID in the Swarm. Default: it takes part in none. */
  readonly NodeID?: string;
}

export async function swarmMembership(): Promise<SwarmMembership> {
  const info = await engine({ method: "GET", path: "/info" });
  return (info as { readonly Swarm: SwarmMembership }).Swarm;
}

/** Milliseconds in which a Swarm must have a leader. It has none for some seconds when a manager comes back. */
const election = 60_000;

/** Waits until this engine answers for its Swarm, which takes a leader. Without one nobody can tell what the Swarm has. */
export async function requireLeader(): Promise<void> {
  const deadline = Date.now() + election;
  for (;;) {
    try {
      await engine({ method: "GET", path: "/nodes" });
      return;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      const membership = await swarmMembership().catch(() => undefined);
      if (membership?.ControlAvailable === false || Date.now() > deadline) {
        throw new UserError(
          `The engine cannot say what its Swarm has, so nothing was changed: ${error.message}\n` +
            "Bring back more than half of the Swarm's managers, or name one that answers in dockerHost.",
        );
      }
    }
    await pause(1000);
  }
}
