import {
  hasLabels,
  type Labels,
  ofAnyState,
  type Owner,
  owns,
  roleLabel,
  stackLabel,
  stateLabel,
  taskLabel,
} from "../naming/labels.ts";
import { namesFromLabels } from "../naming/names.ts";
import { query } from "./api.ts";
import { type Engine, type Engines, listOnEach, requireEngine } from "./engine.ts";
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
import { hostPathOf, reportedData } from "./mounts.ts";

/**
 * Lists the containers, images and volumes on all engines of a stack.
 *
 * @param labels the labels that containers and images must have.
 */
export async function listAll(engines: Engines, labels: FoundLabels) {
  const [containers, images, volumes] = await Promise.all([
    listOnEach(engines, (engine) => listContainers(engine, labels)),
    listOnEach(engines, (engine) => listImages(engine, labels)),
    listOnEach(engines, listVolumes),
  ]);
  return { containers, images, volumes };
}

/**
 * Lists the Docker objects on all engines of a stack, and separates those that a state owns from the rest. Networks are
 * read from the first engine only.
 */
export async function readInventories(engines: Engines, owner: Owner): Promise<Inventory> {
  await Promise.all(engines.filter(({ name }) => name !== undefined).map(requireEngine));
  const [{ containers, images, volumes }, networks] = await Promise.all([
    listAll(engines, {}),
    listNetworks(engines[0]),
  ]);

  const isOwn = (container: FoundContainer) =>
    owns(owner, container) && isManagedContainer(container);
  const isOwnVolume = ({ name, labels }: FoundVolume) => owns(owner, { id: name, labels });
  const anyState = ofAnyState(owner.labels);
  const hasStackName = ({ labels }: Pick<FoundVolume, "labels">) => hasLabels(labels, anyState);
  return {
    containers: containers.filter(isOwn),
    networks,
    images: images.flatMap((image) => stackImage(image, owner.labels) ?? []),
    volumes: volumes.filter(isOwnVolume),
    foreign: {
      containers: containers.filter((container) => !isOwn(container)).map(({ name }) => name),
      volumes: volumes.filter((volume) => !isOwnVolume(volume)).map(({ name }) => name),
      stackVolumes: volumes
        .filter((volume) => volume.labels[stackLabel] !== undefined && !hasStackName(volume))
        .map(({ name }) => name),
      // An image's name is derived from its content, so an image left by another state of the stack is not a conflict:
      // the image is rebuilt and the new one takes the name.
      images: images.flatMap((image) => {
        const stackNames = stackImage(image, anyState)?.names;
        return image.names.filter((name) => !stackNames?.includes(name));
      }),
    },
    otherStates: {
      containers: containers.filter(
        (container) =>
          hasStackName(container) && isManagedContainer(container) && !isOwn(container),
      ),
      networks: networks.filter((network) => hasStackName(network) && !owns(owner, network)),
      volumes: volumes.filter((volume) => hasStackName(volume) && !isOwnVolume(volume)),
    },
  };
}

/**
 * Whether the Pulumi program or one of its commands created a labelled container. A user's container created from the
 * stack's image inherits the labels, but has no role. Service tasks belong to Swarm.
 */
export function isManagedContainer({ labels }: FoundContainer): boolean {
  return labels[roleLabel] !== undefined && labels[taskLabel] === undefined;
}

/**
 * The image with only the names that the stack gave it, possibly none; undefined if the image is not the stack's. A
 * user may have added other names.
 */
export function stackImage(image: FoundImage, labels: Labels): FoundImage | undefined {
  if (!hasLabels(image.labels, labels)) return undefined;
  const { prefix } = namesFromLabels(labels);
  const names = image.names.filter((name) => name.startsWith(`${prefix}:`));
  // A user's image that was built from the stack's image inherits its labels.
  return names.length === 0 && image.names.length > 0 ? undefined : { ...image, names };
}

/** The containers with all these labels, including those that are not running. */
export function listContainers(engine: Engine, labels: FoundLabels): Promise<FoundContainer[]> {
  return findContainers(engine, { label: labelFilter(labels) });
}

/** A list of containers has their uptime only as text; see `HumanDuration` in https://github.com/docker/go-units. */
const shortUptime = /^Up (Less than a|\d) second/;

/**
 * The containers that match all of these Docker API filters.
 *
 * @param includeStopped whether to include containers that are not running. Default: true.
 */
export async function findContainers(
  engine: Engine,
  filters: Readonly<Record<string, readonly string[]>>,
  includeStopped = true,
): Promise<FoundContainer[]> {
  const path = `/containers/json?${query({ ...(includeStopped && { all: "1" }), filters })}`;
  const listed = (await engine.client.request({ method: "GET", path })) as ApiContainer[];
  return listed.map(
    ({ Id, Names, State, Status, Labels, Ports, NetworkSettings, Created, Mounts }) => ({
      engine,
      id: Id,
      name: (Names[0] ?? "").replace(/^\//, ""),
      isRunning: State === "running",
      state: State,
      ...(State === "running" && shortUptime.test(Status) && { hasJustStarted: true }),
      labels: Labels,
      address: Object.values(NetworkSettings.Networks)[0]?.IPAMConfig?.IPv4Address,
      networks: Object.values(NetworkSettings.Networks).map(({ NetworkID }) => NetworkID),
      addresses: Object.fromEntries(
        Object.entries(NetworkSettings.Networks).map(([name, { IPAddress }]) => [name, IPAddress]),
      ),
      volumes: Object.fromEntries(
        (Mounts ?? []).flatMap(({ Destination, Name }) => (Name ? [[Destination, Name]] : [])),
      ),
      data: reportedData(Mounts ?? []),
      sources: Mounts?.map(({ Name, Source }) => Name || hostPathOf(Source)) ?? [],
      published: (Ports ?? [])
        .filter(({ PublicPort }) => PublicPort !== undefined)
        .map(({ IP, PublicPort, Type }) => `${IP ?? ""}:${String(PublicPort)}/${Type}`),
      created: Created * 1000,
    }),
  );
}

/** @throws EngineError when the container does not exist. */
export async function inspect(engine: Engine, container: string): Promise<InspectedContainer> {
  const path = `/containers/${container}/json`;
  return (await engine.client.request({ method: "GET", path })) as InspectedContainer;
}

interface ApiContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly State: string;
  /** The state for people, as `docker ps` prints it. */
  readonly Status: string;
  /** In seconds. */
  readonly Created: number;
  readonly Labels: FoundLabels;
  readonly Mounts?: InspectedContainer["Mounts"] | null;
  readonly Ports: readonly { IP?: string; PublicPort?: number; Type: string }[] | null;
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, EngineEndpoint & { readonly NetworkID: string }>>;
  };
}

/** The containers of a stack's state. A state of format 1 owns the containers without a state label. */
export async function listOwnContainers(engine: Engine, labels: Labels): Promise<FoundContainer[]> {
  const listed = await listContainers(engine, labels);
  return listed.filter((container) => container.labels[stateLabel] === labels[stateLabel]);
}

export async function listNetworks(engine: Engine): Promise<FoundNetwork[]> {
  const listed = (await engine.client.request({ method: "GET", path: "/networks" })) as {
    readonly Id: string;
    readonly Name: string;
    readonly Labels: FoundLabels | null;
    readonly Created: string;
    readonly IPAM: { readonly Config: readonly { readonly Subnet?: string }[] | null };
  }[];
  return listed.map(({ Id, Name, Labels, Created, IPAM }) => ({
    engine,
    id: Id,
    name: Name,
    labels: Labels ?? {},
    subnets: (IPAM.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []),
    created: Date.parse(Created),
  }));
}

export async function listImages(engine: Engine, labels: FoundLabels): Promise<FoundImage[]> {
  const path = `/images/json?${query({ filters: { label: labelFilter(labels) } })}`;
  const listed = (await engine.client.request({ method: "GET", path })) as {
    readonly Id: string;
    readonly RepoTags: readonly string[] | null;
    readonly Labels: FoundLabels | null;
  }[];
  return listed.map(({ Id, RepoTags, Labels }) => ({
    id: Id,
    // The engine's name for an image without a name.
    names: (RepoTags ?? []).filter((name) => name !== "<none>:<none>"),
    labels: Labels ?? {},
  }));
}

interface ApiVolume {
  readonly Name: string;
  readonly Labels: FoundLabels | null;
  readonly CreatedAt?: string;
  readonly Driver?: string;
  readonly Options?: object | null;
}

/** @param onlyUnused whether to list only volumes that no container uses, running or stopped. */
export async function listVolumes(engine: Engine, onlyUnused = false): Promise<FoundVolume[]> {
  const path = `/volumes${onlyUnused ? `?${query({ filters: { dangling: ["true"] } })}` : ""}`;
  const { Volumes: listed } = (await engine.client.request({ method: "GET", path })) as {
    readonly Volumes: readonly ApiVolume[] | null;
  };
  return (listed ?? []).map(({ Name, Labels, CreatedAt, Driver = "local", Options }) => ({
    engine,
    name: Name,
    labels: Labels ?? {},
    // A plugin's volume may have no creation time.
    created: CreatedAt ? Date.parse(CreatedAt) : undefined,
    ...((Driver !== "local" || Object.keys(Options ?? {}).length > 0) && { isCustom: true }),
  }));
}

/** The value of the API's filter `label`. */
export function labelFilter(labels: FoundLabels): string[] {
  return Object.entries(labels).map(([key, value]) => `${key}=${value}`);
}
