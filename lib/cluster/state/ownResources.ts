/** Finds the resources of one cluster in the state of a stack that also has other resources. */
import { stackLabel } from "../../naming/labels.ts";
import { namePart } from "../../naming/names.ts";
import {
  appServiceType,
  labelIn,
  nameFromUrn,
  type RecordedResource,
  serviceType,
  withName,
} from "../../naming/resourceTypes.ts";

/** The type token of a cluster that is a component of another Pulumi program. */
export const clusterType = "serf:index:SerfCluster";

/**
 * The resources of a cluster, with the names that they would have in a stack of their own.
 *
 * All names begin with the cluster's name and a dash, except that of an app's service, which is also its Docker name.
 * The resources of another cluster can have the same prefix. A container's label then identifies its cluster; any other
 * resource belongs to the cluster with the longer name.
 *
 * @param cluster the name of the cluster's resource.
 * @param namePart the end of the cluster's label.
 */
export function ownResources<T extends Labelled>(
  resources: readonly T[],
  cluster: string,
  namePart: string,
): T[] {
  const otherClusters = clustersIn(resources)
    .map(nameFromUrn)
    .filter((name) => name.startsWith(`${cluster}-`));
  return resources.flatMap((resource) => {
    const { urn, outputs = {} } = resource;
    const label = labelIn(outputs, stackLabel);
    const isLabelled = isInCluster(urn) && label === clusterLabel(stackIn(urn), cluster);
    const keepsName = isLabelled && urn.includes(`${appServiceType}$${serviceType}::`);
    const name = keepsName ? nameFromUrn(urn) : nameInCluster(urn, cluster);
    const isInOtherCluster =
      label === undefined
        ? otherClusters.some((other) => nameInCluster(urn, other) !== undefined)
        : !label.endsWith(`-${namePart}`);
    if (name === undefined || isInOtherCluster) return [];
    return [{ ...resource, urn: withName(urn, name) }];
  });
}

type Labelled = Pick<RecordedResource, "urn" | "outputs">;

/** Like {@link ownResources}, for the cluster with this {@link clusterLabel}; empty if the state has none. */
export function labelledResources<T extends Labelled>(resources: readonly T[], label: string): T[] {
  const urn = clustersIn(resources).find(
    (clusterUrn) => clusterLabel(stackIn(clusterUrn), nameFromUrn(clusterUrn)) === label,
  );
  return urn === undefined
    ? []
    : ownResources(resources, nameFromUrn(urn), namePart(nameFromUrn(urn)));
}

/** The value of the stack label for a cluster that is a component of a Pulumi program. */
export function clusterLabel(stack: string, cluster: string): string {
  return `${namePart(stack)}-${namePart(cluster)}`;
}

function stackIn(urn: string): string {
  return urn.split("::")[0]!.split(":").at(-1)!;
}

/** The resource name without the cluster's prefix; undefined if the resource is not in a cluster of that name. */
function nameInCluster(urn: string, cluster: string): string | undefined {
  if (!isInCluster(urn)) return undefined;
  const name = nameFromUrn(urn);
  // A default provider's name begins with another word; see `defaultProvider`.
  const start = ["", "default-"].find((word) => name.startsWith(`${word}${cluster}-`));
  return start === undefined ? undefined : name.replace(`${start}${cluster}-`, start);
}

function isInCluster(urn: string): boolean {
  return typesIn(urn).slice(0, -1).includes(clusterType);
}

export function clustersIn(resources: readonly Pick<RecordedResource, "urn">[]): string[] {
  return resources.map(({ urn }) => urn).filter((urn) => typesIn(urn).at(-1) === clusterType);
}

/** The types of a resource and its parents, the outermost first. */
function typesIn(urn: string): string[] {
  return urn.split("::")[2]!.split("$");
}
