/** Prepares an engine right before a member's container is created. */
import type { Engine } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { listOwnContainers } from "../../docker/inventory.ts";
import { isSameFolder } from "../../docker/mounts.ts";
import { createVolume, stopContainer } from "../../docker/requests.ts";
import { isAppRole, type Labels, roleLabel, specLabel } from "../../naming/labels.ts";
import type { PreparationRecord } from "./volumes.ts";
import { prepareVolumeFiles, type VolumeFiles } from "../files/volumeFiles.ts";
import { markCrashLoops } from "./crashLoops.ts";
import type { LabelledVolume } from "../../naming/volumes.ts";
import { stopAndReportKill } from "./kills.ts";
import { removeContainers } from "./lifecycle.ts";
import { copyAnonymousVolumes, anonymousVolumesOf } from "../../migrations/anonymousVolumes.ts";

export interface MemberPreparationInput extends PreparationRecord {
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
  /** Default: the member has no workload with volumes. */
  readonly files?: MemberFiles;
  /** Not read: a recreated container makes Pulumi run the preparation again. */
  readonly generation: string;
}

export interface MemberFiles extends VolumeFiles {
  readonly member: string;
  /** Of the container that is going to have these files. */
  readonly spec: string;
  readonly image: string;
  /** The Serf image. */
  readonly toolImage: string;
}

/** Runs `work` while nothing else starts or pauses the stack's containers. */
type Exclusively = (labels: Labels, work: () => Promise<void>) => Promise<void>;

/** Runs before a container is stopped for a member, and throws if it has to stay. */
type BeforeStop = (container: string) => Promise<void>;

export async function prepareMember(
  engine: Engine,
  input: MemberPreparationInput,
  exclusively: Exclusively,
  beforeStop: BeforeStop = () => Promise.resolve(),
): Promise<void> {
  const { labels, volumes, volumeLabels, displaces, claims, data, files } = input;
  for (const name of volumes) await createVolume(engine, name, volumeLabels);
  if (data !== undefined) await takeOverVolumes(engine, labels, data, exclusively);
  if (files !== undefined) {
    await takeOverUnnamedData(engine, labels, files, beforeStop);
    await prepareFiles(engine, labels, files, beforeStop);
  }
  const holdsClaimedPort = ({ name, published }: FoundContainer) =>
    name !== claims?.member &&
    published.some((binding) => claims?.ports.includes(binding.split(":").at(-1)!));
  // Docker lists no ports for a container that is about to be restarted.
  const displaced = (await markCrashLoops(await listOwnContainers(engine, labels))).filter(
    (container) => displaces.includes(container.name) || holdsClaimedPort(container),
  );
  for (const { name } of displaced) await beforeStop(name);
  await Promise.all(displaced.map((container) => stopAndReportKill(container)));
}

/**
 * The previous container is removed here, and not left to Pulumi: after an interruption it could start again and write,
 * while the state has this preparation as done.
 */
async function takeOverUnnamedData(
  engine: Engine,
  labels: Labels,
  files: MemberFiles,
  beforeStop: BeforeStop,
): Promise<void> {
  const found = (await listOwnContainers(engine, labels)).find(({ name }) => name === files.member);
  if (found === undefined) return;
  const copies = anonymousVolumesOf(found).flatMap((mount) =>
    Object.entries(files.volumes)
      .filter(([path]) => isSameFolder(path, mount.path))
      .map(([, target]) => ({ ...mount, target })),
  );
  if (copies.length === 0) return;
  await beforeStop(found.name);
  await copyAnonymousVolumes(found, copies, labels, files.toolImage);
  await removeContainers(engine, [found]);
}

async function prepareFiles(
  engine: Engine,
  labels: Labels,
  files: MemberFiles,
  beforeStop: BeforeStop,
): Promise<void> {
  const { member, spec, image, toolImage } = files;
  // With the same spec, Pulumi may keep the container, and nothing would start it again.
  const stopPrevious = async () => {
    const found = (await listOwnContainers(engine, labels)).find(({ name }) => name === member);
    if (found === undefined || found.labels[specLabel] === spec) return;
    await beforeStop(member);
    await stopContainer(engine, found.id);
  };
  await prepareVolumeFiles(engine, files, { image, labels, toolImage, stopPrevious });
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
