/** Prepares an engine right before a member's container is created. */
import type { Engine } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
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
  /** The ports of a workload, as `port/protocol`, which are taken from any other container of the stack. Default: none. */
  readonly claims?: { readonly member: string; readonly ports: readonly string[] };
  /** Not read: a recreated container makes Pulumi run the preparation again. */
  readonly generation: string;
}

export async function prepareMember(engine: Engine, input: MemberPreparationInput): Promise<void> {
  const { labels, volumes, volumeLabels, displaces, claims } = input;
  for (const name of volumes) await createVolume(engine, name, volumeLabels);
  const holdsClaimedPort = ({ name, published }: FoundContainer) =>
    name !== claims?.member &&
    published.some((binding) => claims?.ports.includes(binding.split(":").at(-1)!));
  const displaced = (await listOwnContainers(engine, labels)).filter(
    (container) => displaces.includes(container.name) || holdsClaimedPort(container),
  );
  await Promise.all(displaced.map(({ id }) => stopContainer(engine, id)));
}
