/**
 * Up to state format 8, a volume has no label that names its folder. An entry of `detachedVolumes` that names such a volume for
 * an image's folder had no effect, and may be left from a rename. So it does not give the data up.
 */
export function isUnlabelled(volume: {
  readonly path: string | undefined;
  readonly imageFolder?: string | undefined;
}): boolean {
  return !(volume.path ?? volume.imageFolder);
}
