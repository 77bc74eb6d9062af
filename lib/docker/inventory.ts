import {
  carries,
  type Labels,
  labelsOf,
  projectLabel,
  roleLabel,
  stackLabel,
  stateLabel,
  type Owner,
  owns,
} from "../naming/labels.ts";
import { namesOf } from "../naming/names.ts";
import { UserError } from "../host/errors.ts";
import { engine, query, pingEngine } from "./api.ts";
import type {
  EngineEndpoint,
  FoundContainer,
  FoundImage,
  FoundLabels,
  FoundNetwork,
  FoundVolume,
  InspectedContainer,
  Inventory,
} from "./found.ts";
import { currentEngine, type NamedEngine, onEach, onEngine } from "./scope.ts";

/** Milliseconds in which one of several engines must answer. */
export const answerTime = 8000;

/**
 * What there is on all engines of a stack, except networks.
 *
 * @param labels those that containers and images must have.
 */
export async function listAll(engines: readonly NamedEngine[], labels: FoundLabels) {
  const places = await onEach(engines, () =>
    Promise.all([listContainers(labels), listImages(labels), listVolumes()]),
  );
  return {
    containers: places.flatMap(([found]) => found),
    images: places.flatMap(([, found]) => found),
    volumes: places.flatMap(([, , found]) => found),
  };
}

/**
 * Lists the objects on all engines of a stack, and separates those of a state from all others. Of the networks, those that
 * the first engine knows.
 */
export async function readInventories(
  engines: readonly NamedEngine[],
  owner: Owner,
): Promise<Inventory> {
  await Promise.all(engines.map(requireAnswer));
  const [{ containers, images, volumes }, networks] = await Promise.all([
    listAll(engines, {}),
    onEngine(engines[0], listNetworks),
  ]);

  const isOwn = (found: FoundContainer) => owns(owner, found) && isOfProgram(found);
  const isOwnVolume = ({ name, labels }: FoundVolume) => owns(owner, { id: name, labels });
  const anyState = labelsOf(owner.labels[projectLabel], owner.labels[stackLabel]);
  const isNamesake = ({ labels }: Pick<FoundVolume, "labels">) => carries(labels, anyState);
  return {
    containers: containers.filter(isOwn),
    networks,
    images: images.flatMap((found) => stackImage(found, owner.labels) ?? []),
    volumes: volumes.filter(isOwnVolume),
    foreign: {
      containers: containers.filter((found) => !isOwn(found)).map(({ name }) => name),
      volumes: volumes.filter((found) => !isOwnVolume(found)).map(({ name }) => name),
      stackVolumes: volumes
        .filter((one) => one.labels[stackLabel] !== undefined && !isNamesake(one))
        .map(({ name }) => name),
      // The name of an image says what is in it. So one that another state of the stack left is no obstacle: it is built
      // again, and the new image gets the name.
      images: images.flatMap((found) => {
        const own = stackImage(found, anyState)?.names;
        return found.names.filter((name) => !own?.includes(name));
      }),
    },
    namesakes: {
      containers: containers.filter((one) => isNamesake(one) && isOfProgram(one) && !isOwn(one)),
      networks: networks.filter((one) => isNamesake(one) && !owns(owner, one)),
      volumes: volumes.filter((one) => isNamesake(one) && !isOwnVolume(one)),
    },
  };
}

async function requireAnswer(one: NamedEngine): Promise<void> {
  await onEngine(one, () => pingEngine(answerTime)).catch((error: unknown) => {
    throw new UserError(
      `The engine ${one.name} is ${one.host}, but no Docker engine answers there: ${(error as Error).message}`,
    );
  });
}

/**
 * Whether the program or one of its commands created a container that carries the labels. A user's container that was
 * created from the stack's image inherits them, but has no role. The tasks of services are Swarm's.
 */
export function isOfProgram({ labels }: FoundContainer): boolean {
  return labels[roleLabel] !== undefined && labels["com.docker.swarm.task.id"] === undefined;
}

/** An image of the stack with the names that the stack gave it, which it may have lost. A user may have added others. */
export function stackImage(image: FoundImage, labels: Labels): FoundImage | undefined {
  if (!carries(image.labels, labels)) return undefined;
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  const names = image.names.filter((name) => name.startsWith(`${prefix}:`));
  // A user's image that was built from the stack's image inherits its labels.
  return names.length === 0 && image.names.length > 0 ? undefined : { ...image, names };
}

/** The containers with all these labels, including those that are not running. */
export function listContainers(labels: FoundLabels): Promise<FoundContainer[]> {
  return findContainers(filters(labels));
}

/**
 * The containers that pass all of these filters of the engine.
 *
 * @param isAll whether those are included that are not running. Default: yes.
 */
export async function findContainers(
  filters: Readonly<Record<string, readonly string[]>>,
  isAll = true,
): Promise<FoundContainer[]> {
  const path = `/containers/json?${query({ ...(isAll && { all: "1" }), filters })}`;
  const found = (await engine({ method: "GET", path })) as ApiContainer[];
  return found.map(({ Id, Names, State, Labels, Ports, NetworkSettings, Created, Mounts }) => ({
    engine: currentEngine(),
    id: Id,
    name: (Names[0] ?? "").replace(/^\//, ""),
    isRunning: State === "running",
    state: State,
    labels: Labels,
    address: Object.values(NetworkSettings.Networks)[0]?.IPAMConfig?.IPv4Address,
    networks: Object.values(NetworkSettings.Networks).map(({ NetworkID }) => NetworkID),
    addresses: Object.fromEntries(
      Object.entries(NetworkSettings.Networks).map(([name, { IPAddress }]) => [name, IPAddress]),
    ),
    volumes: Object.fromEntries(
      (Mounts ?? []).flatMap(({ Destination, Name }) => (Name ? [[Destination, Name]] : [])),
    ),
    published: (Ports ?? [])
      .filter(({ PublicPort }) => PublicPort !== undefined)
      .map(({ IP, PublicPort, Type }) => `${IP ?? ""}:${String(PublicPort)}/${Type}`),
    created: Created * 1000,
  }));
}

/** @throws EngineError when the container does not exist. */
export async function inspect(container: string): Promise<InspectedContainer> {
  const path = `/containers/${container}/json`;
  return (await engine({ method: "GET", path })) as InspectedContainer;
}

interface ApiContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly State: string;
  /** In seconds. */
  readonly Created: number;
  readonly Labels: FoundLabels;
  readonly Mounts?: InspectedContainer["Mounts"] | null;
  readonly Ports: readonly { IP?: string; PublicPort?: number; Type: string }[] | null;
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, EngineEndpoint & { readonly NetworkID: string }>>;
  };
}

/** The containers of a stack's state. A stack from before there were identities has the containers without one. */
export async function listOwnContainers(labels: Labels): Promise<FoundContainer[]> {
  const found = await listContainers(labels);
  return found.filter((one) => one.labels[stateLabel] === labels[stateLabel]);
}

export async function listNetworks(): Promise<FoundNetwork[]> {
  const found = (await engine({ method: "GET", path: "/networks" })) as {
    readonly Id: string;
    readonly Name: string;
    readonly Labels: FoundLabels | null;
    readonly Created: string;
    readonly IPAM: { readonly Config: readonly { readonly Subnet?: string }[] | null };
  }[];
  return found.map(({ Id, Name, Labels, Created, IPAM }) => ({
    id: Id,
    name: Name,
    labels: Labels ?? {},
    subnets: (IPAM.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []),
    created: Date.parse(Created),
  }));
}

export async function listImages(labels: FoundLabels): Promise<FoundImage[]> {
  const path = `/images/json?${query({ filters: filters(labels) })}`;
  const found = (await engine({ method: "GET", path })) as {
    readonly Id: string;
    readonly RepoTags: readonly string[] | null;
    readonly Labels: FoundLabels | null;
  }[];
  return found.map(({ Id, RepoTags, Labels }) => ({
    id: Id,
    // The engine's name for an image without a name.
    names: (RepoTags ?? []).filter((name) => name !== "<none>:<none>"),
    labels: Labels ?? {},
  }));
}

/** @param isUnused whether only those are wanted that no container has, not even a stopped one. */
export async function listVolumes(isUnused = false): Promise<FoundVolume[]> {
  const path = `/volumes${isUnused ? `?${query({ filters: { dangling: ["true"] } })}` : ""}`;
  const { Volumes: found } = (await engine({ method: "GET", path })) as {
    readonly Volumes:
      readonly { Name: string; Labels: FoundLabels | null; CreatedAt?: string }[] | null;
  };
  return (found ?? []).map(({ Name, Labels, CreatedAt }) => ({
    engine: currentEngine(),
    name: Name,
    labels: Labels ?? {},
    // A volume of a plugin may have none.
    created: CreatedAt ? Date.parse(CreatedAt) : undefined,
  }));
}

function filters(labels: FoundLabels): { label: string[] } {
  return { label: Object.entries(labels).map(([key, value]) => `${key}=${value}`) };
}
