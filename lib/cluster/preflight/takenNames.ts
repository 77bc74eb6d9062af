import { proxiedPorts, portProxyName } from "../../apps/balancer/ports.ts";
import { type Owner, owns, type Labels, stackLabel, stateLabel } from "../../naming/labels.ts";
import { type Names, proxyId, serviceName } from "../../naming/names.ts";
import { statesOf, whose } from "../observe/leftovers.ts";
import type { FoundNetwork, Inventory, Namesakes } from "../../docker/found.ts";
import { wayToShare } from "../../host/backend.ts";
import type { PlacedMember } from "../plan/members.ts";
import { hasInstances } from "../../settings/apps/app.ts";
import { balancedApps, balancerGroup, joinerNames } from "../../settings/groups.ts";
import type { Settings } from "../../settings/types.ts";

/**
 * Finds objects that have a name that the stack needs but do not belong to its state. They would be used, replaced
 * and removed as if they did, or make `up` fail halfway.
 */
export function takenNames(
  settings: Settings,
  names: Names,
  owner: Owner,
  found: Pick<Inventory, "foreign" | "networks"> & { readonly wantedImages: readonly string[] },
): string[] {
  const { foreign, networks, wantedImages } = found;
  const { config, data } = names.volumes;
  return [
    ...nameConflicts(
      "the engine",
      "container",
      containerNames(settings, names),
      foreign.containers,
      (name) => `rename it with \`docker rename ${name} NAME\`, remove it`,
    ),
    ...nameConflicts("the engine", "network", [names.network], foreignNetworks(owner, networks)),
    ...nameConflicts("the engine", "volume", [config, names.lease], foreign.volumes),
    ...nameConflicts(
      "the engine",
      "volume",
      settings.retainData ? [] : [data],
      foreign.volumes,
      (name) =>
        "let the stack use and keep its data with `pulumi config set retainData true`, " +
        `remove it with \`docker volume rm ${name}\`, after \`npm stop\` if the stack runs on it`,
    ),
    ...nameConflicts("the engine", "image", [...new Set(wantedImages)], foreign.images),
  ];
}

/** Says of each wanted name that others have it, and what to do about that, other than renaming the stack. */
export function nameConflicts(
  where: string,
  kind: string,
  wanted: readonly string[],
  found: readonly string[],
  adviceOn = (name: string) => `remove it with \`docker ${kind} rm ${name}\``,
): string[] {
  return wanted
    .filter((name) => found.includes(name))
    .map(
      (name) =>
        `${where} has ${kind === "image" ? "an" : "a"} ${kind} named ${name} that does not belong to this stack, which ` +
        `needs the name; ${adviceOn(name)}, or give the stack another name`,
    );
}

export function foreignNetworks(owner: Owner, networks: readonly FoundNetwork[]): string[] {
  return networks.filter((found) => !owns(owner, found)).map(({ name }) => name);
}

/**
 * Finds the data of apps of another stack, whose name and group together give the same name: the group `a-db` of `dev` and
 * the group `db` of `dev-a`. The app would work on it.
 *
 * @param joiners the volumes have the names of their resources, which in another program begin with the cluster's.
 */
export function takenData(
  { groups }: Pick<Settings, "groups">,
  joiners: readonly Pick<PlacedMember, "id" | "group">[],
  { prefix }: Pick<Names, "prefix">,
  { stackVolumes }: Pick<Inventory["foreign"], "stackVolumes">,
): string[] {
  const wanted = joiners.flatMap(({ id, group }) => {
    const { app } = groups.find(({ name }) => name === group) ?? {};
    return Object.keys(app?.volumes ?? {}).map((volume) => `${prefix}-${id}-${volume}`);
  });
  const advice = "it has the data of another stack's app, so give the group another name";
  return nameConflicts("the engine", "volume", wanted, stackVolumes, () => advice);
}

export function containerNames(
  { groups, hostAgent, hostAgentIn, balancer }: Settings,
  { seed, host, clock, prefix }: Names,
): string[] {
  const balancers = serviceName(prefix, balancerGroup);
  const ports = balancer === undefined ? [] : proxiedPorts(balancer, balancedApps(groups));
  return [
    seed,
    ...joinerNames(groups, prefix),
    ...(hostAgent && hostAgentIn === "container" ? [host] : []),
    ...(groups.some(({ app }) => app?.schedule !== undefined) ? [clock] : []),
    ...groups
      .filter(({ count, app }) => count > 0 && app && hasInstances(app) && !app.schedule)
      .map(({ name, app }) => `${prefix}-${proxyId(name, app!.network)}`),
    ...ports.map((port) => portProxyName(balancers, port)),
  ];
}

/** Says who has a stack with this one's name, if that has a wanted name. All other obstacles would only follow from it. */
export function otherStates(
  { [stackLabel]: stack }: Labels,
  { containers, networks, volumes }: Namesakes,
  wanted: readonly string[],
): string[] {
  const taking = [...containers, ...networks].filter(({ name }) => wanted.includes(name));
  const identities = new Set(taking.map(({ labels }) => labels[stateLabel]));
  return statesOf([...containers, ...networks, ...volumes])
    .filter(({ identity }) => identities.has(identity))
    .map((state) => {
      const way =
        state.backend === undefined ? "" : `to work on that one, ${wayToShare(state.backend)}; or `;
      return (
        `the engine has ${whose(stack, state)}, which is not the state at hand; ${way}give yours another name, ` +
        "`npm start -- --stack NAME`, or, if that state is lost, remove what it has here with " +
        `\`npm stop -- --stack ${stack}\``
      );
    });
}
