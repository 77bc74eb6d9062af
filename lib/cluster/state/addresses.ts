/** The addresses and ports in a stack's state. */
import type { types } from "@pulumi/docker";
import { gossipPort } from "../../serf/config.ts";
import type { AutoPorts, RecordedAllocation } from "../../settings/allocate.ts";
import { appRole, autoPortsLabel, portsLabel, roleLabel, stackLabel } from "../../naming/labels.ts";
import {
  containerType,
  hostAgentType,
  labelIn,
  networkType,
  type Outputs,
  serviceConfigType,
  serviceType,
  volumeType,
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
 * The containers' addresses on the cluster network, by container name. Containers that actually received their address
 * come first: a container that failed to start because its address was in use is recorded with that address too.
 */
export function addressesIn(containers: readonly Container[]): ReadonlyMap<string, string> {
  const addressOf = ({ networksAdvanced }: Container) => networksAdvanced?.[0]?.ipv4Address;
  // The provider reads the address from the container once it is running.
  const withAssignedAddress = containers.filter((container) =>
    container.networkDatas?.some(({ ipAddress }) => ipAddress === addressOf(container)),
  );
  const entries = [...withAssignedAddress, ...containers].flatMap((container) => {
    const address = addressOf(container);
    return container.name !== undefined && address !== undefined
      ? [[container.name, address] as const]
      : [];
  });
  return new Map(entries);
}

/** The cluster's subnet and ports, as far as they were created. */
export function allocationIn(ofType: (type: string) => readonly Outputs[]): RecordedAllocation {
  const containers: readonly Container[] = ofType(containerType);
  // A program may have networks of its own within the cluster.
  const [network] = ofType(networkType).filter(
    (outputs) =>
      labelIn(outputs, stackLabel) !== undefined && labelIn(outputs, roleLabel) !== appRole,
  );
  const ipamConfigs = network?.["ipamConfigs"] as
    readonly types.output.NetworkIpamConfig[] | undefined;
  const hostProcess = ofType(hostAgentType)[0] as { readonly rpcPort?: number } | undefined;
  const hostContainer: Container | undefined = ofType(containerType).find(
    (outputs) => labelIn(outputs, roleLabel) === "host",
  );
  // Only the seed publishes its gossip port.
  const published = containers
    .flatMap(({ ports = [] }) => ports)
    .find(({ internal, external }) => internal === gossipPort && external);
  const [unusedGossipPort, unusedRpcPort] = published ? [] : unusedPorts(ofType);
  const autoPorts = [...ofType(volumeType), ...ofType(serviceConfigType)]
    .map((outputs) => labelIn(outputs, autoPortsLabel))
    .find(Boolean);
  return {
    autoPorts: autoPorts === undefined ? undefined : (JSON.parse(autoPorts) as AutoPorts),
    subnet: ipamConfigs?.[0]?.subnet ?? ofType(serviceType).map(subnetOfTasks).find(Boolean),
    gossipPort: published?.external ?? unusedGossipPort,
    rpcPort: rpcPortIn(hostContainer?.envs ?? []) ?? hostProcess?.rpcPort ?? unusedRpcPort,
  };
}

/**
 * A stack on several engines uses no port of a host, but its ownership record still has them, and must not change.
 * Without a seed, a recorded port may be the reason why the first `up` failed, so they are chosen again.
 */
function unusedPorts(ofType: (type: string) => readonly Outputs[]): number[] {
  const hasSeed = ofType(containerType).some((outputs) => labelIn(outputs, roleLabel) === "seed");
  const ports = ofType(volumeType)
    .map((outputs) => labelIn(outputs, portsLabel))
    .find(Boolean);
  return hasSeed && ports !== undefined ? ports.split(",").map(Number) : [];
}

/** The subnet of a service's tasks, which is passed to each agent; see `describeTask`. Undefined for an app. */
function subnetOfTasks(outputs: Outputs): string | undefined {
  const { taskSpec } = outputs as { readonly taskSpec?: types.output.ServiceTaskSpec };
  const { args = [], labels = [] } = taskSpec?.containerSpec ?? {};
  const isApp = labels.some(({ label, value }) => label === roleLabel && value === appRole);
  return isApp ? undefined : args[1];
}
