/** Preflight checks for a stack whose members are, or have been, part of a cluster across machines. */
import { type FoundContainer, runningAgentContainers } from "../../docker/found.ts";
import { assignment, destroyCommand } from "../../output/advice.ts";
import { gossipPortLabel } from "../../naming/labels.ts";
import type { Names } from "../../naming/names.ts";
import { runningAgents } from "../../serf/stackAgent.ts";
import { formatRange } from "../../settings/advertise.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { namesIn } from "../membership/failedMembers.ts";
import { checkKeyChange } from "../keys/keyChange.ts";
import { agentDrift, type ObservedCluster } from "../observe/observedCluster.ts";
import { type AdvertisedPort, advertisedPorts } from "../plan/advertised.ts";
import { allContainers } from "../plan/agents.ts";
import { portError, tryPublishing, hostAddresses, tryBinding } from "./ports.ts";

type AdvertisingStack = Pick<DesiredStack, "settings" | "names" | "agents">;

/**
 * The error for an address that the host does not have, or for the first of the members' ports that is taken.
 *
 * @param ownContainers on an engine that runs on this machine.
 */
export async function advertisedAddressErrors(
  { settings, names, agents }: AdvertisingStack,
  ownContainers: readonly FoundContainer[],
): Promise<string[]> {
  const { advertise, publishAddress } = settings;
  if ((await tryBinding(publishAddress, 0)) === "EADDRNOTAVAIL") {
    const outer = hostAddresses().filter(({ internal }) => !internal);
    const choices = `it must be one of ${outer.map(({ address }) => address).join(", ")}`;
    return [
      advertise === publishAddress
        ? `advertise is ${advertise}, which is not an address of this host; ${choices}, unless the host is behind NAT: then ` +
          "also set publishAddress to the address to which the ports are forwarded"
        : `publishAddress is ${publishAddress}, which is not an address of this host; ${choices}`,
    ];
  }
  for (const wanted of advertisedPorts(allContainers(agents), settings)) {
    const own = ownContainers.filter(({ name }) => name === wanted.member);
    if (isHeldByHostAgent(wanted, own, names)) continue;
    for (const protocol of wanted.protocols) {
      const code = await tryPublishing(own, publishAddress, wanted.port, protocol);
      if (code !== undefined) return [takenPortError(settings, wanted, protocol.toUpperCase())];
    }
  }
  return [];
}

/** Whether the host agent has the port, which Docker does not list as published. */
function isHeldByHostAgent(
  { member, port }: AdvertisedPort,
  [container]: readonly FoundContainer[],
  { host }: Names,
): boolean {
  if (member !== host) return false;
  const bindsPort = (argument: string) =>
    argument.startsWith("-bind=") && argument.endsWith(`:${port}`);
  return (
    container?.labels[gossipPortLabel] === String(port) ||
    runningAgents(host).some(({ args }) => args.some(bindsPort))
  );
}

function takenPortError(
  { advertisePorts: range, publishAddress }: ClusterSettings,
  { member, port, setting }: AdvertisedPort,
  protocol: string,
): string {
  const reason = `${protocol} port ${port} on ${publishAddress}, which ${member} needs, is in use`;
  if (setting !== "advertisePorts") return portError(setting, port, reason);
  const size = range.last - range.first + 1;
  const first = range.last + size <= 65_535 ? range.last + 1 : 25_000;
  const other = formatRange({ first, last: Math.min(first + size - 1, 65_535) });
  return (
    `advertisePorts is ${formatRange(range)}, but ${reason}; free it, or choose a range that does not overlap with ports in ` +
    `use, for example ${assignment("advertisePorts", other)}`
  );
}

/**
 * Errors for changes that would split or damage the cluster in which the members run.
 *
 * @param key the gossip key to deploy. If it is not known yet, the rotation makes the same checks.
 */
export async function sharedClusterErrors(
  settings: ClusterSettings,
  observed: ObservedCluster,
  key = settings.gossipKey,
): Promise<string[]> {
  const { advertise, encryptGossip, peers } = settings;
  const { inventory, drifted, members, others, keys = [] } = observed;
  const running = runningAgentContainers(inventory.containers);
  if (members === undefined || others === undefined || running.length === 0) return [];
  const startAgain = `run ${destroyCommand()} first, which keeps the data in volumes`;
  if (advertise === undefined && others.length > 0) {
    return [
      `advertise is not set, but the members are in a cluster with ${namesIn(others)}, which could no longer reach them; set it again, ` +
        `or ${startAgain}`,
    ];
  }
  if (encryptGossip !== keys.length > 0) {
    return [
      `encryptGossip is ${String(encryptGossip)}, but the members run ${encryptGossip ? "without" : "with"} encryption, and Serf cannot ` +
        `change that in a running cluster; ${startAgain}`,
    ];
  }
  if (key === undefined) return [];
  const isKeptApart = [...(drifted?.values() ?? [])].flat().includes(agentDrift.otherKey);
  if (keys.join() === key && !isKeptApart) return [];
  const { refusal } = await checkKeyChange(key, running, peers);
  return refusal === undefined ? [] : [refusal];
}
