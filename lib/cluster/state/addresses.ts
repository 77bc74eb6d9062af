/** The addresses and ports in a stack's state. */
import type { types } from "@pulumi/docker";
import { gossipPort } from "../../serf/config.ts";
import type { RecordedAllocation } from "../../settings/allocate.ts";
import { appRole, roleLabel, stackLabel } from "../../naming/labels.ts";
import {
  containerType,
  hostAgentType,
  labelIn,
  networkType,
  type Outputs,
  serviceType,
} from "../../naming/resourceTypes.ts";
import { rpcPortIn } from "../containers/description.ts";

/** The part of a container's outputs that is read here. */
export interface Container {
  readonly name?: string;
  readonly networksAdvanced?: readonly types.output.ContainerNetworksAdvanced[];
  readonly networkDatas?: readonly types.output.ContainerNetworkData[];
  readonly ports?: readonly types.output.ContainerPort[];
  readonly envs?: readonly string[];
}

/**
 * The containers' addresses on the cluster's network, by container name. First those that were given to a container: one that
 * could not start, because another has its address, is recorded with it as well.
 */
export function addressesIn(containers: readonly Container[]): ReadonlyMap<string, string> {
  const addressOf = ({ networksAdvanced }: Container) => networksAdvanced?.[0]?.ipv4Address;
  // The provider reads the address from the container once that runs.
  const given = containers.filter((one) =>
    one.networkDatas?.some(({ ipAddress }) => ipAddress === addressOf(one)),
  );
  const found = [...given, ...containers].flatMap((one) => {
    const address = addressOf(one);
    return one.name !== undefined && address !== undefined ? [[one.name, address] as const] : [];
  });
  return new Map(found);
}

/** The cluster's subnet and ports, as far as they were created. */
export function allocationIn(ofType: (type: string) => readonly Outputs[]): RecordedAllocation {
  const containers: readonly Container[] = ofType(containerType);
  // A program may have networks of its own within the cluster.
  const [network] = ofType(networkType).filter(
    (one) => labelIn(one, stackLabel) !== undefined && labelIn(one, roleLabel) !== appRole,
  );
  const plans = network?.["ipamConfigs"] as readonly types.output.NetworkIpamConfig[] | undefined;
  const process = ofType(hostAgentType)[0] as { readonly rpcPort?: number } | undefined;
  // No other member than the seed publishes its gossip port.
  const published = containers
    .flatMap(({ ports = [] }) => ports)
    .find(({ internal, external }) => internal === gossipPort && external);
  return {
    subnet: plans?.[0]?.subnet ?? ofType(serviceType).map(subnetOfTasks).find(Boolean),
    gossipPort: published?.external,
    rpcPort: containers.map(({ envs = [] }) => rpcPortIn(envs)).find(Boolean) ?? process?.rpcPort,
  };
}

/** The subnet of a service's tasks, of which each agent is told; see `describeTask`. Undefined for an app. */
function subnetOfTasks(outputs: Outputs): string | undefined {
  const { taskSpec } = outputs as { readonly taskSpec?: types.output.ServiceTaskSpec };
  const { args = [], labels = [] } = taskSpec?.containerSpec ?? {};
  const isApp = labels.some(({ label, value }) => label === roleLabel && value === appRole);
  return isApp ? undefined : args[1];
}
