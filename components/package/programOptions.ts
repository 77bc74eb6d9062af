/** Rejects the resource options that would harm a cluster in another program. docs/teams/component.md lists all options. */
import * as pulumi from "@pulumi/pulumi";
import { select, stateResources } from "../../lib/cluster/state/resources.ts";
import { namePart } from "../../lib/naming/names.ts";
import { clusterType, type RecordedResource } from "../../lib/naming/resourceTypes.ts";
import { valueOf } from "../runtime/outputValues.ts";
import { aliasesOf } from "../runtime/pulumiInternals.ts";

/** @param options the result of `withInheritedOptions`, after the cluster has been registered. */
export function refuseOptions(options: pulumi.ComponentResourceOptions): void {
  if (options.retainOnDelete === true) {
    throw new pulumi.RunError(
      "the option retainOnDelete must be false, but is true, here or for a parent: members are replaced under their names, so one that was " +
        "left behind would be in the way of its successor. To keep a cluster running without Pulumi, run `pulumi state " +
        "delete --target-dependents` for it.",
    );
  }
  const { ignoreChanges = [] } = options;
  if (ignoreChanges.length > 0) {
    throw new pulumi.RunError(
      `the option ignoreChanges must be empty, but names ${ignoreChanges.join(", ")}: it would change what the state ` +
        "says of the cluster, but not its members. Keep the arguments as they are instead.",
    );
  }
}

/** Rejects a cluster whose URN differs from the state's: Pulumi would recreate everything beside the old resources. */
export async function refuseMoved(
  resource: pulumi.Resource,
  name: string,
  resources: readonly RecordedResource[],
): Promise<void> {
  const clusters = select(stateResources(resources), { type: clusterType });
  const urn = (await valueOf(resource.urn)) as string;
  if (clusters.some((cluster) => cluster.urn === urn)) return;
  const aliases = await aliasesOf(resource);
  const renamed = clusters.find(
    (cluster) => aliases.includes(cluster.urn) && cluster.name !== name,
  );
  if (renamed !== undefined) {
    throw new pulumi.RunError(
      `it was called ${renamed.name} when it was brought up, and everything that it has on the engine still has that name. ` +
        `Call it ${renamed.name} again, or run \`pulumi destroy\` first.`,
    );
  }
  const moved = clusters.find((cluster) => namePart(cluster.name) === namePart(name))?.urn;
  if (moved !== undefined && !aliases.includes(moved)) {
    throw new pulumi.RunError(
      `it has another parent than when it was brought up, and Pulumi would recreate everything. Add the option ` +
        `\`aliases: ["${moved}"]\`, and it is the same cluster.`,
    );
  }
}
