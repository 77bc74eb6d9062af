/** Prepares an engine right before a member's container is created. */
import type { Engine } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { createVolume, stopContainer } from "../../docker/requests.ts";
import { isAppRole, type Labels, roleLabel } from "../../naming/labels.ts";
import { removeContainers } from "./lifecycle.ts";

export interface LabelledVolume {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface MemberPreparationInput {
  readonly labels: Labels;
  /** Docker would create these volumes without the labels by which they are found. */
  readonly volumes: readonly string[];
  readonly volumeLabels: Readonly<Record<string, string>>;
  /** The names of containers that hold the member's ports. Pulumi deletes them only at the end of the `up`. */
  readonly displaces: readonly string[];
  /** The ports of a workload, as `port/protocol`, which are taken from any other container of the stack. Default: none. */
  readonly claims?: { readonly member: string; readonly ports: readonly string[] };
  /** The volumes of a workload, which no other container of the stack may have. Default: none. */
  readonly data?: readonly LabelledVolume[];
  /** Not read: a recreated container makes Pulumi run the preparation again. */
  readonly generation: string;
}

/** Runs `work` while nothing else starts or pauses the stack's containers. */
type Exclusively = (labels: Labels, work: () => Promise<void>) => Promise<void>;

export async function prepareMember(
  engine: Engine,
  input: MemberPreparationInput,
  exclusively: Exclusively,
): Promise<void> {
  const { labels, volumes, volumeLabels, displaces, claims, data } = input;
  for (const name of volumes) await createVolume(engine, name, volumeLabels);
  if (data !== undefined) await takeOverVolumes(engine, labels, data, exclusively);
  const holdsClaimedPort = ({ name, published }: FoundContainer) =>
    name !== claims?.member &&
    published.some((binding) => claims?.ports.includes(binding.split(":").at(-1)!));
  const displaced = (await listOwnContainers(engine, labels)).filter(
    (container) => displaces.includes(container.name) || holdsClaimedPort(container),
  );
  await Promise.all(displaced.map(({ id }) => stopContainer(engine, id)));
}

/**
 * Removes the containers of the app that the group has been, which Pulumi deletes only at the end of the `up`. Stopping
 * them is not enough: a restart of the engine, a rollback or the scheduler would start them beside the workload.
 */
async function takeOverVolumes(
  engine: Engine,
  labels: Labels,
  volumes: readonly LabelledVolume[],
  exclusively: Exclusively,
): Promise<void> {
  // When a member moves to another engine, Pulumi considers its volume unchanged and does not create it there.
  for (const volume of volumes) await createVolume(engine, volume.name, volume.labels);
  const writers = (await listOwnContainers(engine, labels)).filter(
    (container) =>
      isAppRole(container.labels[roleLabel]) &&
      volumes.some(({ name }) => Object.values(container.volumes ?? {}).includes(name)),
  );
  if (writers.length > 0) await exclusively(labels, () => removeContainers(engine, writers));
}
