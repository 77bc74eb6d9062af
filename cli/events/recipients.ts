/** Finds the members whose results count: all of the stack's own, whether they run or not. */
import { hostNetwork } from "../../lib/cluster/containers/description.ts";
import { memberNameOf, namedAgent, ownMembers } from "../../lib/cluster/membership/own.ts";
import type { Recipient } from "../../lib/cluster/results/outcomes.ts";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { compareSwarm } from "../../lib/cluster/swarm/members.ts";
import { agentsAmong } from "../../lib/docker/found.ts";
import { listContainers } from "../../lib/docker/inventory.ts";
import { readSwarm } from "../../lib/docker/swarm.ts";
import { groupLabel, labelsOf, taskLabel } from "../../lib/naming/labels.ts";
import { namesOf, withoutSuffix } from "../../lib/naming/names.ts";
import { rpcPort } from "../../lib/serf/config.ts";
import { compareNames } from "../../lib/output/names.ts";
import type { Agent } from "../stack/agents.ts";
import { currentProject } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";

export interface Recipients {
  readonly own: readonly Recipient[];
  /** The names of the live guests and members of other stacks, which cannot be asked. */
  readonly others: readonly string[];
  /** The name of the container from which all of `own` can be reached. */
  readonly relay: string;
}

export async function findRecipients(target: Stack, agent: Agent): Promise<Recipients> {
  const { engine, stack, resources, settings } = target;
  const { prefix, host, network } = namesOf(currentProject(), stack);
  const { tags, memberNames, hostAgentIn, formation } = readRecordedState(resources);
  const [members, found, swarm] = await Promise.all([
    agent.rpc.members(),
    listContainers(engine, labelsOf(currentProject(), stack)),
    formation &&
      readSwarm(engine, formation).then((read) => compareSwarm(formation.services, read)),
  ]);
  // Swarm keeps the containers of tasks that it has replaced.
  const containers = agentsAmong(found).filter(({ labels }) => !(taskLabel in labels));
  const relay = containers.find(
    ({ isRunning, addresses = {} }) => isRunning && hostNetwork in addresses,
  );
  const inSerf = ownMembers(members, agent.all, settings.guests)
    .filter(({ name, status }) => name.startsWith(`${prefix}-`) && /alive|failed/.test(status))
    .map(memberNameOf);
  // An advertised stack's state has the names without their suffix.
  const suffix = memberNameOf(agent).slice(agent.name.length);
  const names = new Set([
    ...inSerf,
    ...containers.map(namedAgent).map(memberNameOf),
    ...[...tags.keys()].map((name) => memberNames.get(name) ?? withoutSuffix(name) + suffix),
    ...(swarm?.expected ?? []).map(({ name }) => name),
  ]);
  const own = [...names].map((name): Recipient => {
    const container = containers.find((candidate) => candidate.name === withoutSuffix(name));
    const { status = "missing", address = "" } = members.find((entry) => entry.name === name) ?? {};
    const group = container?.labels[groupLabel];
    if (container?.state === "paused") return absent(name, "its container is paused", group);
    if (container?.isRunning === false) return absent(name, "its container is not running", group);
    const isProcess =
      container === undefined && withoutSuffix(name) === host && hostAgentIn !== "container";
    if (status !== "alive")
      return { ...absent(name, `its status in Serf is ${status}`, group), isProcess };
    if (isProcess) return { name, address: "", isProcess };
    if (relay !== undefined && container === relay) return { name, address: "" };
    // Serf has the host's address for an advertised member.
    return { name, address: `${container?.addresses?.[network] ?? address}:${rpcPort}` };
  });
  const incomplete = (swarm?.pending ?? []).map(({ service, problem }) => absent(service, problem));
  return {
    own: [...own, ...incomplete].sort((a, b) => compareNames(a.name, b.name)),
    others: members.flatMap(({ name, status }) =>
      status === "alive" && !names.has(name) ? name : [],
    ),
    relay: (relay ?? agent).name,
  };
}

function absent(name: string, absence: string, group?: string): Recipient {
  return { name, address: "", absence, group };
}
