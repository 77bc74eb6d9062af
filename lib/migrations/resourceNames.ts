/** States before format 11 have no record of their resources' identities, so these are read from the names. */
import {
  isComponentType,
  labelledIdentity,
  type ResourceIdentity,
  type Role,
} from "../naming/identity.ts";
import { groupLabel, stackLabel } from "../naming/labels.ts";
import { clusterLabel } from "../naming/names.ts";
import { clusterType, labelIn, type RecordedResource } from "../naming/resourceTypes.ts";
import { partsOf } from "../naming/urn.ts";
import { isMap, parseJson } from "../system/json.ts";

const group = "(?<group>[a-z].*)";
const engine = "(-(?<engine>.+))?";

/**
 * Patterns for `COMPONENT/TYPE/NAME`, of which the first match counts. Both types are the last word of their tokens, and
 * a component itself has no `TYPE`. The role defaults to the component's type.
 */
const patterns: readonly (readonly [pattern: string, role?: Role])[] = [
  ["/docker/(default-engine|engine-(?<engine>.+))", "provider"],
  ["/Command/cleanup", "cleanup"],
  [`/Command/departure${engine}`, "leaveAll"],
  // All images of an engine but the first have a number. No part of an engine's name is one.
  ["/Command/image-(?<engine>.+?)(-\\d+)?-removal", "imageRemoval"],
  ["/RemoteImage/image-(?<engine>.+?)(-\\d+)?", "pulledImage"],
  ["ClusterSecrets/Command/secrets-gossip-key", "gossipKey"],
  ["ClusterSecrets/Command/secrets-rpc-token", "rpcToken"],
  ["Secrets/Secret/swarm-secrets-keyring", "keyring"],
  [`Storage/(Command)?/storage${engine}`],
  [`Storage/Volume/storage${engine}-data`, "agentData"],
  [`Joiners/Command/${group}-\\d+-departure`, "leave"],
  [`Joiners/Command/${group}-\\d+-preparation`, "preparation"],
  [`(Joiners|HostContainer|Hosts)/Command/(joiners|hosts?-config)${engine}`, "configuration"],
  ["HostAgent/Command/.*-cleanup", "hostCleanup"],
  ["Convergence/(Command)?/agents-convergence", "agentsConvergence"],
  ["App//kept-volumes", "keptVolumes"],
  ["App/Volume/(?<group>[a-z].*?)-\\d+-.+", "dataVolume"],
  [`App/Command/${group}-app${engine}-preparation`, "preparation"],
  [`App/Command/${group}-\\d+-removal`],
  [`AppService/Command/${group}-app-trial`, "serviceTrial"],
  [`AppService/Command/${group}-app-start`, "serviceStart"],
  [
    `(App|AppService|WorkloadImage)/Command/${group}-(app|workload|workload-base)-build`,
    "imageBuild",
  ],
  [
    "SerfImage/Command/.+-build|(BalancerImage|Clock|GroupProxies)/Command/[^-]+-image-build",
    "imageBuild",
  ],
  [
    `(App|AppService|PushedImage|WorkloadImage)/Command/${group}-(app|workload)(-.+)?-removal`,
    "imageRemoval",
  ],
  ["(SerfImage|BalancerImage|Clock|GroupProxies|PushedImage)/Command/.*-removal", "imageRemoval"],
  [`WorkloadImage/Command/${group}-workload-templates`, "templateCheck"],
  [`(App|AppService|PushedImage)/\\w*/${group}-app(-.+)?`],
  [`WorkloadImage/\\w*/${group}-workload(-.+)?`],
  [`RenderedTemplates/\\w*/${group}-templates`],
  [`AgentService/\\w*/${group}`],
];

const rules = patterns.map(([pattern, role]) => ({
  pattern: new RegExp(`^(?:${pattern})$`),
  role,
}));

type Named = Pick<RecordedResource, "urn" | "inputs" | "outputs">;

/** A resource's name, as one cluster would have meant it. */
interface Reading {
  readonly identity: ResourceIdentity;
  /** Whether one of the patterns has matched. */
  readonly isKnown: boolean;
}

/**
 * @param all the resources of the state, whose clusters and groups decide between several readings of a name.
 * @returns a function that gives undefined for a user's resource.
 */
export function identityParser(
  all: readonly Named[],
): (resource: Named) => ResourceIdentity | undefined {
  const clusters = all
    .map(({ urn }) => partsOf(urn))
    .flatMap(({ type, name }) => (type === clusterType ? name : []))
    .sort((a, b) => b.length - a.length);
  const groups = new Set(
    all.map(({ outputs = {} }) =>
      [labelIn(outputs, stackLabel), labelIn(outputs, groupLabel)].join(),
    ),
  );

  return (resource) => {
    // Beside `shop-db`, the name `shop-db-1-departure` may also be that of the group `db` in `shop`.
    const readings = readingsOf(resource, clusters);
    const chosen =
      readings.find(
        ({ identity }) => identity.group && groups.has(`${identity.cluster},${identity.group}`),
      ) ??
      readings.find(({ isKnown }) => isKnown) ??
      readings[0];
    return chosen && { ...chosen.identity, ...labelledIdentity(resource.outputs?.["labels"]) };
  };
}

/** @param clusters the names of the state's `SerfCluster`s, in the order of the result. */
function readingsOf(resource: Named, clusters: readonly string[]): Reading[] {
  const { stack, parentTypes, name } = partsOf(resource.urn);
  if (!parentTypes.includes(clusterType)) return read(resource, stack, name);
  const labelled = clusters.find((cluster) => clusterLabel(stack, cluster) === stackOf(resource));
  return (labelled === undefined ? clusters : [labelled]).flatMap((cluster) => {
    const label = clusterLabel(stack, cluster);
    if (name === `default-${cluster}-engine`) return read(resource, label, "default-engine");
    if (name.startsWith(`${cluster}-`))
      return read(resource, label, name.slice(cluster.length + 1));
    // The service of an app has its Docker name.
    return labelled === undefined ? [] : read(resource, label, name);
  });
}

/**
 * @param name without the cluster's prefix.
 * @returns nothing if no resource of a cluster has such a name.
 */
function read({ urn }: Named, cluster: string, name: string): Reading[] {
  const { parentTypes, type } = partsOf(urn);
  const component = [...parentTypes, type].filter(isComponentType).at(-1);
  const lastWord = (token = "") => token.split(":").at(-1)!;
  const subject = `${lastWord(component)}/${type === component ? "" : lastWord(type)}/${name}`;
  const rule = rules.find(({ pattern }) => pattern.test(subject));
  const role = rule?.role ?? component;
  if (role === undefined) return [];
  const identity = { cluster, role, ...rule?.pattern.exec(subject)!.groups };
  return [{ identity, isKnown: rule !== undefined }];
}

/** The label `serf.stack` of a Docker object, or in the input of a command. */
function stackOf({ inputs, outputs = {} }: Named): unknown {
  const { stdin } = inputs ?? outputs;
  const input = typeof stdin === "string" ? parseJson(stdin) : undefined;
  const labels = isMap(input) ? input["labels"] : undefined;
  return isMap(labels) ? labels[stackLabel] : labelIn(outputs, stackLabel);
}
