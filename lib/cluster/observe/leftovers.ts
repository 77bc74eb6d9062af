/** What engines have of the stacks with one name, whatever state they belong to. */
import { chosenEngine } from "../../docker/context.ts";
import type { FoundContainer, FoundImage, FoundNetwork, FoundVolume } from "../../docker/found.ts";
import { clientArguments } from "../../docker/host.ts";
import { isOfProgram, listAll, listNetworks, stackImage } from "../../docker/inventory.ts";
import { removeIfExists } from "../../docker/requests.ts";
import { currentEngine, type NamedEngine, onEach } from "../../docker/scope.ts";
import type { SwarmObject } from "../../docker/swarm.ts";
import { backendAddress } from "../../host/backend.ts";
import {
  backendLabel,
  carries,
  creatorLabel,
  type Labelled,
  type Labels,
  ownerLabel,
  projectLabel,
  stackLabel,
  stateLabel,
} from "../../naming/labels.ts";
import { namesOf } from "../../naming/names.ts";
import { removeContainers } from "../containers/lifecycle.ts";
import { objectsInSwarm, removeFromSwarm } from "../swarm/inventory.ts";

export interface DockerObjects {
  readonly containers: readonly FoundContainer[];
  readonly networks: readonly FoundNetwork[];
  readonly volumes: readonly FoundVolume[];
  readonly images: readonly FoundImage[];
  readonly swarm: readonly SwarmObject[];
  /** The engines on which they are; empty if the stack has only one. */
  readonly engines: readonly NamedEngine[];
}

/** @param labels without a state's identity: those of all states. */
export async function readObjects(
  labels: Labels,
  engines: readonly NamedEngine[],
): Promise<DockerObjects> {
  const [{ containers, volumes, images }, networks, swarm] = await Promise.all([
    listAll(engines, labels),
    listNetworks(),
    objectsInSwarm({ ...labels }),
  ]);
  const isOurs = (found: Pick<FoundVolume, "labels">) => carries(found.labels, labels);
  return {
    containers: containers.filter(isOfProgram),
    networks: networks.filter(isOurs),
    volumes: volumes.filter(isOurs),
    images: images.flatMap((one) => stackImage(one, labels) ?? []),
    swarm,
    engines,
  };
}

export function selectObjects(
  things: DockerObjects,
  isWanted: (found: Labelled) => boolean,
): DockerObjects {
  return {
    containers: things.containers.filter(isWanted),
    networks: things.networks.filter(isWanted),
    volumes: things.volumes.filter(({ name, labels }) => isWanted({ id: name, labels })),
    images: things.images.filter(isWanted),
    swarm: things.swarm.filter(isWanted),
    engines: things.engines,
  };
}

export function withoutVolumes(
  things: DockerObjects,
  isLeftOut: (name: string) => boolean,
): DockerObjects {
  return { ...things, volumes: things.volumes.filter(({ name }) => !isLeftOut(name)) };
}

export function statesWith({ containers, networks, volumes, images, swarm }: DockerObjects) {
  return statesOf([...containers, ...networks, ...volumes, ...images, ...swarm]);
}

/** One line per thing, for messages. */
export function describeObjects({
  containers,
  networks,
  volumes,
  images,
  swarm,
}: DockerObjects): string[] {
  return [
    ...swarm.map(({ kind, name }) => `${kind} ${name}`),
    ...containers.map(({ name, isRunning }) => `container ${name}${isRunning ? "" : ", stopped"}`),
    ...networks.map(({ name }) => `network ${name}`),
    ...volumes.map(({ name }) => `volume ${name}`),
    ...images.map(({ names, id }) => `image ${names[0] ?? id}`),
  ];
}

/** Removes things of a stack. Who calls it has proven that they belong to the current state, or has asked. */
export async function removeObjects(labels: Labels, things: DockerObjects): Promise<void> {
  const { containers, networks, volumes, images, engines } = things;
  await onEach(engines, async () => {
    const here = currentEngine()?.name;
    await removeContainers(containers.filter(({ engine }) => engine?.name === here));
  });
  const { network } = namesOf(labels[projectLabel], labels[stackLabel]);
  await removeFromSwarm({ network, labels }, things.swarm);
  for (const { id } of networks) await removeIfExists(`/networks/${id}`);
  // By name: an image that somebody has given another name stays under that name.
  const names = images.flatMap(({ id, names }) => (names.length > 0 ? names : [id]));
  await onEach(engines, async () => {
    for (const { name } of volumes) await removeIfExists(`/volumes/${name}`);
    for (const name of names) await removeIfExists(`/images/${name}?force=1`);
  });
}

/** The states that have something on an engine. */
export function statesOf(
  objects: readonly (Pick<FoundVolume, "labels"> & Pick<FoundNetwork, "created">)[],
) {
  const states = Map.groupBy(objects, ({ labels }) => labels[stateLabel]);
  return [...states].map(([identity, own]) => {
    const labelled = (label: string) => own.map(({ labels }) => labels[label]).find(Boolean);
    const times = own.flatMap(({ created }) => created ?? []);
    return {
      /** Undefined for what was created before there were identities. */
      identity,
      /** Who brought the stack up first; undefined if that does not show, as of the others. */
      owner: labelled(ownerLabel) ?? labelled(creatorLabel),
      /** The backend that has the state. */
      backend: labelled(backendLabel),
      /** When its oldest object was created, in milliseconds. */
      since: times.length === 0 ? undefined : Math.min(...times),
    };
  });
}

type StateThere = ReturnType<typeof statesOf>[number];

/** A stack by who has it, as part of a sentence: `the stack dev of anna, created …, with its state in …`. */
export function whose(stack: string, { owner, backend, since }: StateThere): string {
  const minute = "2026-12-31T23:59".length;
  return [
    `the stack ${stack}${owner === undefined ? "" : ` of ${owner}`}`,
    ...(since === undefined
      ? []
      : [`created ${new Date(since).toISOString().slice(0, minute).replace("T", " ")} UTC`]),
    ...(backend === undefined ? [] : [`with its state in ${backendAddress(backend)}`]),
  ].join(", ");
}

// The volumes of apps. Their data outlives the app and the stack, until somebody removes it by name.

/**
 * Whether a volume of a stack is an app's, by its name `PREFIX-GROUP-INDEX-VOLUME`. In no other name that a stack gives is
 * a number between dashes. The index is 0 for a volume that all instances share.
 */
export function isAppVolume(labels: Labels, name: string): boolean {
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  return name.startsWith(`${prefix}-`) && /^.+-\d+-./.test(name.slice(prefix.length + 1));
}

/**
 * The volumes of apps that earlier states of a stack have left: its next state uses them. While another state has something
 * that runs, they are that one's, and there are none.
 *
 * @param things of all states of the stack.
 * @param labels of the current state.
 */
export function inheritedVolumes(things: DockerObjects, labels: Labels): FoundVolume[] {
  const others = selectObjects(things, (found) => found.labels[stateLabel] !== labels[stateLabel]);
  const { containers, networks, volumes, swarm } = others;
  const services = swarm.filter(({ kind }) => kind === "service");
  if (containers.length + networks.length + services.length > 0) return [];
  return volumes.filter(({ name }) => isAppVolume(labels, name));
}

/** Says which volumes are kept, and how to delete them: a sentence for each stack and engine that has some. */
export function keptNotes(volumes: readonly FoundVolume[]): string[] {
  const byPlace = Map.groupBy(volumes, ({ engine, labels }) =>
    [engine?.name, labels[stackLabel]].join(),
  );
  return [...byPlace.values()].map((kept) => {
    const names = kept.map(({ name }) => name);
    const { engine = chosenEngine(), labels } = kept[0]!;
    const client = ["docker", ...(engine === undefined ? [] : clientArguments(engine))];
    const command = [...client, "volume", "rm", ...names].join(" ");
    return (
      `Stack ${labels[stackLabel]!} keeps data in the ${names.length === 1 ? "volume" : "volumes"} ${names.join(", ")}, for ` +
      `apps that start again. \`${command}\` deletes that data permanently.`
    );
  });
}

/** The names of the volumes that these containers have. */
export function mountedBy(containers: readonly FoundContainer[]): Set<string> {
  return new Set(containers.flatMap(({ volumes = {} }) => Object.values(volumes)));
}
