/**
 * The containers of a running stack show which volumes are in use. After a destroy or a restore only the volumes are left,
 * so the data guard cannot tell one that was given up from one that is about to be lost.
 */
import { destroyCommand } from "../../output/advice.ts";
import { type ImageData, type InstanceData, lostMounts } from "./dataGuard.ts";
import { detachingKey, entryOf } from "./detachedVolumes.ts";

/** Warns of each volume for which the guard accepts the settings now, but would refuse them without a container. */
export function laterRefusals(instance: InstanceData, image: ImageData): string[] {
  const { kind, group, previous, declared, stored } = instance;
  if (previous === undefined) return [];
  const mounts = [...declared, ...image.mounts];
  // The keys of host folders and of other groups' volumes have a slash.
  const isOwn = (name: string) => !entryOf(name, instance).key.includes("/");
  const created = mounts
    .filter(({ name }) => isOwn(name) && !stored.some((volume) => volume.name === name))
    .map((mount) => ({
      name: mount.name,
      path: declared.includes(mount) ? mount.path : undefined,
    }));
  const stopped = {
    previous: undefined,
    leftEngine: undefined,
    orphaned: [],
    stored: [...stored, ...created],
  };
  return lostMounts({ ...instance, ...stopped }, image).map(({ name, path }) => {
    const isUsed = mounts.some((mount) => mount.name === name);
    return (
      `groups.${group}.${kind} will be refused after ${destroyCommand()} or a restore, since the volume ${name} looks like its data in ` +
      `${path}. Add \`detachedVolumes: { ${detachingKey(name, instance)}: ${path} }\`` +
      (isUsed
        ? "."
        : `, and keep that until you have deleted the data with \`docker volume rm ${name}\`.`)
    );
  });
}
