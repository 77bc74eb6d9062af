/** Prepares an engine right before a member's container is created. */
import { listOwnContainers } from "../../docker/inventory.ts";
import { createVolume, stopContainer } from "../../docker/requests.ts";
import type { Labels } from "../../naming/labels.ts";

export interface MemberPreparationInput {
  readonly labels: Labels;
  /** Docker would create these volumes without the labels by which they are found. */
  readonly volumes: readonly string[];
  readonly volumeLabels: Readonly<Record<string, string>>;
  /** The names of containers that hold the member's ports. Pulumi deletes them only at the end of the `up`. */
  readonly displaces: readonly string[];
  /** Not read: a recreated container makes Pulumi run the preparation again. */
  readonly generation: string;
}

export async function prepareMember(input: MemberPreparationInput): Promise<void> {
  const { labels, volumes, volumeLabels, displaces } = input;
  for (const name of volumes) await createVolume(name, volumeLabels);
  const displaced = (await listOwnContainers(labels)).filter(({ name }) =>
    displaces.includes(name),
  );
  await Promise.all(displaced.map(({ id }) => stopContainer(id, 1)));
}
