/** Plans the volumes that the settings of apps name. */
import {
  backendLabel,
  creatorLabel,
  generationLabel,
  originLabels,
  pathLabel,
} from "../../naming/labels.ts";
import type { RecordedVolume } from "../recorded.ts";
import type { AppContext } from "./context.ts";
import { type DeclaredMount, ownMounts, sharedMounts } from "./instanceData.ts";

export interface PlannedVolume extends DeclaredMount {
  readonly labels: Readonly<Record<string, string>>;
  /** Whether the volume existed before the stack, and is used with the labels that it has. */
  readonly isAdopted: boolean;
  /** Whether the state has it, but its engine does not. */
  readonly isLost: boolean;
}

/** Labels that describe a volume at the time of its creation. */
const fixedLabels: readonly string[] = [backendLabel, creatorLabel, pathLabel];

export function planVolume(context: AppContext, mount: DeclaredMount): PlannedVolume {
  const { labels, ownership, generations, appState } = context;
  const generation = generations.ofVolume(mount.name);
  const recorded = appState.volumes.recorded(mount.name);
  // The engine never changes the labels of an existing volume.
  const origin = recorded
    ? Object.fromEntries([...recorded.labels].filter(([label]) => fixedLabels.includes(label)))
    : { ...originLabels(ownership), [pathLabel]: mount.path };
  return {
    ...mount,
    labels: {
      ...labels,
      ...(generation !== undefined && { [generationLabel]: generation }),
      ...origin,
    },
    isAdopted: generation === undefined,
    isLost: appState.volumes.isLost(mount.name),
  };
}

export interface KeptVolume extends RecordedVolume {
  /** The name of its resource. */
  readonly resource: string;
  /** The name of its engine; undefined if the stack has only one, or the engines were not inspected. */
  readonly engine: string | undefined;
}

/** The volumes of removed instances. They stay declared, so that an instance that comes back gets them again. */
export function planKeptVolumes(context: AppContext): KeptVolume[] {
  const { apps, appState, nameOf } = context;
  const inUse = apps.flatMap((app) => [
    ...sharedMounts(context, app),
    ...app.instances.flatMap((instance) => ownMounts(context, app, instance)),
  ]);
  return appState
    .keptVolumes(new Set(inUse.map(({ name }) => name)))
    .map(([resource, volume]) => ({ ...volume, resource: nameOf(resource) }));
}
