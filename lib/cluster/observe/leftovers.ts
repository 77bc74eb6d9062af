/** Finds and removes the Docker objects of all stacks with a given name, whichever state they belong to. */
import type { Engines } from "../../docker/engine.ts";
import {
  type FoundContainer,
  type FoundImage,
  type FoundNetwork,
  type FoundVolume,
  isOn,
} from "../../docker/found.ts";
import { clientArguments } from "../../docker/host.ts";
import { isPinned } from "../../docker/images/pinned.ts";
import { isManagedContainer, listAll, listNetworks, stackImage } from "../../docker/inventory.ts";
import { removeIfExists } from "../../docker/requests.ts";
import type { SwarmObject } from "../../docker/swarm.ts";
import { backendAddress } from "../../pulumi/backend.ts";
import { onOneLine } from "../../output/printable.ts";
import {
  backendLabel,
  hasLabels,
  creatorLabel,
  type Labelled,
  type Labels,
  ownerLabel,
  stackLabel,
  stateLabel,
} from "../../naming/labels.ts";
import { namesFromLabels } from "../../naming/names.ts";
import { removeContainers } from "../containers/lifecycle.ts";
import { objectsInSwarm, removeFromSwarm } from "../swarm/inventory.ts";

export interface DockerObjects {
  readonly containers: readonly FoundContainer[];
  readonly networks: readonly FoundNetwork[];
  readonly volumes: readonly FoundVolume[];
  readonly images: readonly FoundImage[];
  readonly swarm: readonly SwarmObject[];
  /** The Docker engines that have the objects. */
  readonly engines: Engines;
}

/** @param labels without a state identity, they match the objects of all states. */
export async function readObjects(labels: Labels, engines: Engines): Promise<DockerObjects> {
  const [{ containers, volumes, images }, networks, swarm] = await Promise.all([
    listAll(engines, labels),
    listNetworks(engines[0]),
    objectsInSwarm(engines[0], labels),
  ]);
  const isOurs = (found: Pick<FoundVolume, "labels">) => hasLabels(found.labels, labels);
  return {
    containers: containers.filter(isManagedContainer),
    networks: networks.filter(isOurs),
    volumes: volumes.filter(isOurs),
    // Pinned images outlive their state, and are no sign that one was lost.
    images: images.flatMap((image) =>
      isPinned(image, labels) ? [] : (stackImage(image, labels) ?? []),
    ),
    swarm,
    engines,
  };
}

export function selectObjects(
  objects: DockerObjects,
  isWanted: (found: Labelled) => boolean,
): DockerObjects {
  return {
    containers: objects.containers.filter(isWanted),
    networks: objects.networks.filter(isWanted),
    volumes: objects.volumes.filter(({ name, labels }) => isWanted({ id: name, labels })),
    images: objects.images.filter(isWanted),
    swarm: objects.swarm.filter(isWanted),
    engines: objects.engines,
  };
}

export function withoutVolumes(
  objects: DockerObjects,
  isLeftOut: (name: string) => boolean,
): DockerObjects {
  return { ...objects, volumes: objects.volumes.filter(({ name }) => !isLeftOut(name)) };
}

export function statesOfObjects({ containers, networks, volumes, images, swarm }: DockerObjects) {
  return statesOf([...containers, ...networks, ...volumes, ...images, ...swarm]);
}

/** One line per object, for messages. */
export function describeObjects(objects: DockerObjects): string[] {
  const { containers, networks, volumes, images, swarm } = objects;
  return [
    ...swarm.map(({ kind, name }) => `${kind} ${name}`),
    ...containers.map(({ name, isRunning }) => `container ${name}${isRunning ? "" : ", stopped"}`),
    ...networks.map(({ name }) => `network ${name}`),
    ...volumes.map(({ name }) => `volume ${name}`),
    ...images.map(({ names, id }) => `image ${names[0] ?? id}`),
  ];
}

/**
 * Removes a stack's objects. The caller must have verified that they belong to the current state, or asked the user.
 */
export async function removeObjects(labels: Labels, objects: DockerObjects): Promise<void> {
  const { containers, networks, volumes, images, engines } = objects;
  await Promise.all(
    engines.map((engine) => removeContainers(engine, containers.filter(isOn(engine)))),
  );
  const { network } = namesFromLabels(labels);
  await removeFromSwarm(engines[0], { network, labels }, objects.swarm);
  for (const { id, engine } of networks) await removeIfExists(engine, `/networks/${id}`);
  // Remove images by name, so that an image that a user has also tagged survives under the other tag.
  const names = images.flatMap(({ id, names }) => (names.length > 0 ? names : [id]));
  await Promise.all(
    engines.map(async (engine) => {
      // Another engine may have a volume of the same name that belongs to another state.
      const here = volumes.filter(isOn(engine));
      for (const { name } of here) await removeIfExists(engine, `/volumes/${name}`);
      for (const name of names) await removeIfExists(engine, `/images/${name}?force=1`);
    }),
  );
}

/** The states that own the given Docker objects. */
export function statesOf(
  objects: readonly Pick<FoundVolume, "labels" | "created">[],
): FoundState[] {
  const states = Map.groupBy(objects, ({ labels }) => labels[stateLabel]);
  return [...states].map(([identity, stateObjects]) => {
    // A data volume has the backend of its creation, which the state may have left. The ownership record is current.
    const records = stateObjects.filter(({ labels }) => ownerLabel in labels);
    const findLabel = (label: string) =>
      [...records, ...stateObjects].map(({ labels }) => labels[label]).find(Boolean);
    const times = stateObjects.flatMap(({ created }) => created ?? []);
    return {
      identity,
      owner: findLabel(ownerLabel) ?? findLabel(creatorLabel),
      backend: findLabel(backendLabel),
      since: times.length === 0 ? undefined : Math.min(...times),
    };
  });
}

export interface FoundState {
  /** Undefined for the objects of state format 1. */
  readonly identity: string | undefined;
  /** Who first deployed the stack. Like the following fields, undefined if the objects do not record it. */
  readonly owner: string | undefined;
  /** The backend that has the state. */
  readonly backend: string | undefined;
  /** When its oldest object was created, in milliseconds. */
  readonly since: number | undefined;
}

/** Describes a stack and its owner, as part of a sentence: `the stack dev of anna, created …, with its state in …`. */
export function describeOwner(stack: string, { owner, backend, since }: FoundState): string {
  const lengthToMinute = "2026-12-31T23:59".length;
  const time = since && new Date(since).toISOString().slice(0, lengthToMinute).replace("T", " ");
  const parts = [
    `the stack ${stack}${owner === undefined ? "" : ` of ${owner}`}`,
    ...(time ? [`created ${time} UTC`] : []),
    ...(backend === undefined ? [] : [`with its state in ${backendAddress(backend)}`]),
  ];
  return parts.map(onOneLine).join(", ");
}

// The volumes of apps and workloads. Their data outlives the group and the stack, until somebody removes it by name.

/**
 * Whether a stack's volume holds a group's data, judging by the name `PREFIX-GROUP-INDEX-VOLUME`. No other name in a stack
 * has a number between dashes. The index is 0 for a volume that all instances share.
 */
export function isDataVolume(labels: Labels, name: string): boolean {
  const { prefix } = namesFromLabels(labels);
  return name.startsWith(`${prefix}-`) && /^.+-\d+-./.test(name.slice(prefix.length + 1));
}

/**
 * The data volumes left by earlier states of a stack, which the next state reuses. Empty while another state still has
 * containers, networks or services, because the volumes then belong to that state.
 *
 * @param objects the objects of all states of the stack.
 * @param labels the labels of the current state.
 */
export function inheritedVolumes(objects: DockerObjects, labels: Labels): FoundVolume[] {
  const others = selectObjects(objects, (found) => found.labels[stateLabel] !== labels[stateLabel]);
  const { containers, networks, volumes, swarm } = others;
  const services = swarm.filter(({ kind }) => kind === "service");
  if (containers.length + networks.length + services.length > 0) return [];
  return volumes.filter(({ name }) => isDataVolume(labels, name));
}

/** Says which volumes are kept, and how to delete them: a sentence for each stack and engine that has some. */
export function keptVolumeNotes(volumes: readonly FoundVolume[]): string[] {
  const byEngineAndStack = Map.groupBy(volumes, ({ engine, labels }) =>
    [engine.name, labels[stackLabel]].join(),
  );
  return [...byEngineAndStack.values()].map((kept) => {
    const names = kept.map(({ name }) => name);
    const { engine, labels } = kept[0]!;
    const options = engine.source === undefined ? [] : clientArguments(engine.address);
    const command = ["docker", ...options, "volume", "rm", ...names].join(" ");
    return (
      `Stack ${labels[stackLabel]!} keeps data in the ${names.length === 1 ? "volume" : "volumes"} ${names.join(", ")}, for ` +
      `groups that start again. \`${command}\` deletes that data permanently.`
    );
  });
}

/** The names of the volumes that these containers mount. */
export function mountedVolumeNames(containers: readonly FoundContainer[]): Set<string> {
  return new Set(containers.flatMap(({ volumes = {} }) => Object.values(volumes)));
}
