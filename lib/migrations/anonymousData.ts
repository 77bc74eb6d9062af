/** Keeps Docker from deleting data in anonymous volumes with a container that gets no successor on its engine. */
import type { Engine } from "../docker/engine.ts";
import { agentsAmong, currentContainers, type FoundContainer } from "../docker/found.ts";
import { findContainers, inspect, listOwnContainers } from "../docker/inventory.ts";
import { createVolume } from "../docker/requests.ts";
import { temporaryRole } from "../docker/temporary.ts";
import { upCommand } from "../output/advice.ts";
import { onOneLine } from "../output/printable.ts";
import {
  appRole,
  groupLabel,
  type Labels,
  memberLabel,
  roleLabel,
  workloadLabel,
} from "../naming/labels.ts";
import { namesFromLabels } from "../naming/names.ts";
import { scratchFolders } from "../settings/program/volumes.ts";
import { imageVolume, newImageMount } from "../naming/volumes.ts";
import type { ClusterSettings } from "../settings/types.ts";
import type { RecordedAllocation } from "../settings/allocate.ts";
import { copyAnonymousVolumes, anonymousVolumesOf } from "./anonymousVolumes.ts";

/** Before a destroy: copies the data into the named volumes that the instances and members get next time. */
export async function migrateAnonymousVolumes(engine: Engine, labels: Labels): Promise<void> {
  const containers = await listOwnContainers(engine, labels);
  const instances = containers.filter(
    ({ labels }) =>
      (labels[roleLabel] === appRole && memberLabel in labels) || workloadLabel in labels,
  );
  const agent = agentsAmong(containers).find(({ labels }) => !(workloadLabel in labels));
  for (const container of currentContainers(instances)) {
    const copies = [];
    const taken = Object.values(container.volumes ?? {});
    for (const mount of anonymousVolumesOf(container)) {
      const target = newImageMount(await volumePrefixOf(container, labels), mount.path, taken);
      taken.push(target.name);
      // Where a newer container has that volume, it has the newer data.
      const users = await findContainers(engine, { volume: [target.name] });
      if (users.some(({ labels }) => labels[roleLabel] !== temporaryRole)) continue;
      const volume = imageVolume(target, {
        ...labels,
        [groupLabel]: container.labels[groupLabel]!,
      });
      await createVolume(engine, volume.name, volume.labels);
      copies.push({ ...mount, target: target.name });
    }
    if (copies.length === 0) continue;
    const toolImage = agent && (await inspect(engine, agent.id)).Image;
    await copyAnonymousVolumes(container, copies, labels, toolImage);
  }
}

/** A workload's volumes are named after its member's resource, which is its host name. */
async function volumePrefixOf(container: FoundContainer, labels: Labels): Promise<string> {
  const { Config } = await inspect(container.engine, container.id);
  return container.labels[memberLabel] ?? `${namesFromLabels(labels).prefix}-${Config.Hostname}`;
}

interface PlannedStack {
  readonly settings: ClusterSettings;
  readonly agents: {
    readonly joiners: readonly {
      readonly name: string;
      readonly engine?: string | undefined;
      readonly container: { readonly workload?: unknown };
    }[];
  };
  readonly recorded: { readonly allocation: RecordedAllocation };
}

/**
 * Only the preparation of a member's next container takes such data along. A change that removes the member earlier, or
 * for good, has to wait for a later `up`.
 *
 * @param containers those of the stack.
 */
export function anonymousDataLosses(
  { settings, agents, recorded }: PlannedStack,
  containers: readonly FoundContainer[],
): string[] {
  const members = containers.filter(({ labels }) => workloadLabel in labels);
  return members.flatMap((found) => {
    const next = agents.joiners.find(({ name }) => name === found.name);
    const isReplacedInPlace =
      next?.container.workload !== undefined &&
      next.engine === found.engine.name &&
      (recorded.allocation.subnet ?? settings.subnet.cidr) === settings.subnet.cidr;
    const { workload } =
      settings.groups.find(({ name }) => name === found.labels[groupLabel]) ?? {};
    const scratch = workload ? scratchFolders(workload) : [];
    const [lost] = anonymousVolumesOf(found).filter(({ path }) => !scratch.includes(path));
    if (isReplacedInPlace || lost === undefined) return [];
    return (
      `${found.name} has its data in ${onOneLine(lost.path)} in an unnamed volume, which this change would delete. To keep the data, ` +
      `first run ${upCommand()} with the group's previous name, count, workload, engine and subnet, which copies it into a named ` +
      `volume. To give it up, run \`docker rm --force --volumes ${found.name}\`.`
    );
  });
}
