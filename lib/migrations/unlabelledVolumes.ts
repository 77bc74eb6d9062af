/**
 * Up to state format 8, a volume has no label that names its folder. An entry of `detachedVolumes` that names such a volume for
 * an image's folder had no effect, and may be left from a rename. So it does not give the data up.
 */
interface StoredVolume {
  readonly name: string;
  readonly path?: string | undefined;
  readonly imageFolder?: string | undefined;
}

export function isUnlabelledVolume(name: string, stored: readonly StoredVolume[]): boolean {
  return stored.some((volume) => volume.name === name && !(volume.path ?? volume.imageFolder));
}
