/** Finds the volumes of an imported stack that lack data which Compose has. */
import { listOnEach } from "../../docker/engine.ts";
import { listVolumes } from "../../docker/inventory.ts";
import { isAnonymous, isHostFolder, isSameFolder } from "../../docker/mounts.ts";
import { ownCommand, unsetAdvice } from "../../output/advice.ts";
import type { AppContext } from "../plan/context.ts";
import { appInstanceData } from "../plan/instanceData.ts";
import { newImageMount } from "../../naming/volumes.ts";
import type { ComposeContainer } from "./containers.ts";
import { isScratch } from "./mounts.ts";
import { groupNames } from "./names.ts";

/** The containers of an imported project, by the groups that their services have become. */
export function byGroup(containers: readonly ComposeContainer[]): Map<string, ComposeContainer[]> {
  const groups = groupNames([...new Set(containers.map(({ service }) => service))].sort());
  return Map.groupBy(containers, ({ service }) => groups.get(service)!);
}

/** An app that already runs gets only a warning: no `up` can bring it the data. */
export async function findUncopied(
  context: AppContext,
  imported: ReturnType<typeof byGroup>,
): Promise<{ readonly losses: string[]; readonly warnings: string[] }> {
  if (imported.size === 0) return { losses: [], warnings: [] };
  const volumes = await listOnEach(context.engines, (engine) => listVolumes(engine));
  const [missing, outdated, diverged] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const app of context.apps) {
    const instance = app.instances[0]!;
    const { declared, previous } = appInstanceData(context, app, instance);
    const prefix = `${context.names.prefix}-${instance.id}`;
    const taken = declared.map(({ name }) => name);
    for (const { data = [], inspected } of imported.get(app.group) ?? []) {
      for (const { path, name } of data) {
        const mount = declared.find((mount) => isSameFolder(mount.path, path));
        if (mount ? isHostFolder(mount) : !isAnonymous(name) || isScratch(path)) continue;
        const target = (mount ?? newImageMount(prefix, path, taken)).name;
        if (previous === undefined && !context.data.exists(target)) missing.add(target);
        // The engine reports a volume's time in whole seconds.
        const { created = Infinity } =
          volumes.find(({ name, isCustom }) => name === target && !isCustom) ?? {};
        if (Date.parse(inspected.State.StartedAt) > created + 1000)
          (previous ? diverged : outdated).add(target);
      }
    }
  }
  const advice =
    `Run ${ownCommand("import")} for the commands, after ${ownCommand("stop")} if the stack has started. To do without that ` +
    `data, ${unsetAdvice("importedFrom")}.`;
  const describe = (names: ReadonlySet<string>, text: string) =>
    names.size > 0 ? [`These volumes ${text}: ${[...names].sort().join(", ")}. ${advice}`] : [];
  const stale = "lack what the imported Compose project has written since it ran again";
  return {
    losses: [
      ...describe(
        missing,
        "would start empty, since the data of the imported Compose project has not been copied",
      ),
      ...describe(outdated, stale),
    ],
    warnings: describe(diverged, stale),
  };
}
