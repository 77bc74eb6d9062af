import { imageFolderLabel } from "./labels.ts";
import { joinerId, type VolumeNames } from "./names.ts";

export interface LabelledVolume {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** The volume that only the balancers mount. With a dot, which no stack's name has. */
export function privateVolumeOf({ config }: Pick<VolumeNames, "config">): string {
  return `${config}.private`;
}

/** The names for an entry of `sharedVolumes`, given the group's first instance. If only the second exists, the entry takes that. */
export function sharedVolumeIds(
  { group, id }: { readonly group: string; readonly id: string },
  key: string,
): [own: string, ofFirstInstance: string] {
  return [`${joinerId(group, 0)}-${key}`, `${id}-${key}`];
}

/** The volume for a folder that only the image declares. `instance` is the name prefix of the instance's volumes. */
export function imageVolumeName(instance: string, path: string): string {
  return `${instance}${path.replaceAll(/[^a-zA-Z0-9]+/g, "-")}`;
}

export const imageVolumeSuffix = "-image";

/** @param taken the names of volumes with other data, such as that of `volumes: { data: /other }` for the folder /data. */
export function newImageMount(prefix: string, path: string, taken: readonly string[]) {
  let name = imageVolumeName(prefix, path);
  while (taken.includes(name)) name += imageVolumeSuffix;
  return { path, name };
}

/** @param labels those of the stack and the group. */
export function imageVolume(
  { path, name }: { readonly path: string; readonly name: string },
  labels: LabelledVolume["labels"],
): LabelledVolume {
  return { name, labels: { ...labels, [imageFolderLabel]: path } };
}
