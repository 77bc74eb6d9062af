/** Finds the volumes that an imported stack is about to create empty, although Compose has data for them. */
import { imageVolumeName } from "../../cluster/data/groupVolumes.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { isAnonymous, isHostFolder, isSameFolder } from "../../docker/mounts.ts";
import { ownCommand } from "../../host/advice.ts";
import type { AppContext } from "../plan/context.ts";
import { appInstanceData } from "../plan/instanceData.ts";
import { composeLabel } from "./containers.ts";
import { isScratch } from "./mounts.ts";
import { groupNames } from "./names.ts";

/** @param containers those of the imported project. */
export function uncopiedWarnings(
  context: AppContext,
  containers: readonly FoundContainer[],
): string[] {
  const serviceOf = (container: FoundContainer) => composeLabel(container, "service");
  const groups = groupNames([...new Set(containers.map(serviceOf))].sort());
  const volumes = containers.flatMap((container) => {
    const app = context.apps.find(({ group }) => group === groups.get(serviceOf(container)));
    const instance = app?.instances[0];
    if (app === undefined || instance === undefined) return [];
    const { declared, previous } = appInstanceData(context, app, instance);
    if (previous !== undefined) return [];
    return (container.data ?? []).flatMap(({ path, name }) => {
      const mount = declared.find((mount) => isSameFolder(mount.path, path));
      if (mount !== undefined) return isHostFolder(mount) ? [] : mount.name;
      const prefix = `${context.names.prefix}-${instance.id}`;
      return isAnonymous(name) && !isScratch(path) ? imageVolumeName(prefix, path) : [];
    });
  });
  const missing = [...new Set(volumes)].filter((name) => !context.data.exists(name)).sort();
  if (missing.length === 0) return [];
  return [
    `These volumes start empty, since the data of the imported Compose project has not been copied: ${missing.join(", ")}. ` +
      `Before the first start, run the commands that ${ownCommand("import")} prints; after it, see "Moving the data" in docs/repository.md.`,
  ];
}
