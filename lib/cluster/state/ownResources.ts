/** Finds the resources of one cluster in the state of a stack that has more than that. */
import { stackLabel } from "../../naming/labels.ts";
import { namePart } from "../../naming/names.ts";
import { labelIn, nameIn, type RecordedResource } from "../../naming/resourceTypes.ts";

/** The type of the resource that a cluster is in another program. */
export const clusterType = "serf:index:SerfCluster";

/**
 * The resources of a cluster, with the names that they would have if it had the stack to itself.
 *
 * All their names begin with the cluster's and a dash, except that of an app's service, which becomes its name on the engine.
 * So do those of another cluster whose name begins in the same way: the label of a container says whose it is, of anything else
 * it is the longer name.
 *
 * @param cluster the name of the cluster's resource.
 * @param namePart the end of its label.
 */
export function ownResources<T extends Labelled>(
  resources: readonly T[],
  cluster: string,
  namePart: string,
): T[] {
  const others = clustersIn(resources)
    .map(nameIn)
    .filter((name) => name.startsWith(`${cluster}-`));
  return resources.flatMap((resource) => {
    const { urn, outputs = {} } = resource;
    const label = labelIn(outputs, stackLabel);
    const isLabelled = isWithin(urn) && label === clusterLabel(stackIn(urn), cluster);
    const name = ownName(urn, cluster) ?? (isLabelled ? nameIn(urn) : undefined);
    const isOther =
      label === undefined
        ? others.some((other) => ownName(urn, other) !== undefined)
        : !label.endsWith(`-${namePart}`);
    if (name === undefined || isOther) return [];
    return [{ ...resource, urn: `${urn.slice(0, -nameIn(urn).length)}${name}` }];
  });
}

type Labelled = Pick<RecordedResource, "urn" | "outputs">;

/** As {@link ownResources}, of the cluster with this {@link clusterLabel}; empty if the state has none. */
export function labelledResources<T extends Labelled>(resources: readonly T[], label: string): T[] {
  const urn = clustersIn(resources).find(
    (one) => clusterLabel(stackIn(one), nameIn(one)) === label,
  );
  return urn === undefined ? [] : ownResources(resources, nameIn(urn), namePart(nameIn(urn)));
}

/** What the label of a stack says for a cluster that is a resource of a program. */
export function clusterLabel(stack: string, cluster: string): string {
  return `${namePart(stack)}-${namePart(cluster)}`;
}

function stackIn(urn: string): string {
  return urn.split("::")[0]!.split(":").at(-1)!;
}

/** The name without the cluster's; undefined if it is not within a cluster of that name. */
function ownName(urn: string, cluster: string): string | undefined {
  if (!isWithin(urn)) return undefined;
  // A default provider's name begins with another word; see `defaultProvider`.
  const [, first = "", rest] = /^(default-)?(.*)$/s.exec(nameIn(urn))!;
  return rest!.startsWith(`${cluster}-`) ? `${first}${rest!.slice(cluster.length + 1)}` : undefined;
}

function isWithin(urn: string): boolean {
  return typesIn(urn).slice(0, -1).includes(clusterType);
}

export function clustersIn(resources: readonly Pick<RecordedResource, "urn">[]): string[] {
  return resources.map(({ urn }) => urn).filter((urn) => typesIn(urn).at(-1) === clusterType);
}

/** The types of a resource and its parents, the outermost first. */
function typesIn(urn: string): string[] {
  return urn.split("::")[2]!.split("$");
}
