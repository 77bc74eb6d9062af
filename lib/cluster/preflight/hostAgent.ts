import { randomInt } from "node:crypto";
import type { Engine } from "../../docker/engine.ts";
import type { EngineInfo } from "../../docker/engineInfo.ts";
import { runningAgentContainers, type FoundContainer } from "../../docker/found.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { connectFrom } from "../../docker/tunnel.ts";
import { assignment, byUsage, setAdvice, upCommand } from "../../output/advice.ts";
import { type Names, withoutSuffix } from "../../naming/names.ts";
import type { Member } from "../../serf/members.ts";
import {
  agentIn,
  findAgents,
  type RunningAgent,
  readRpcToken,
  rpcPortOf,
} from "../../serf/stackAgent.ts";
import { gossipEndpoint } from "../../serf/start.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { rpcPortIn } from "../containers/description.ts";
import { namedAgent, ownMembers } from "../membership/own.ts";
import { membersSeenBy, containerView } from "../membership/views.ts";
import { portError, portInUseError, swarmPortUse, tryBinding } from "./ports.ts";

/** Where the agents will run. */
export interface AgentEngine {
  /** Whether the Docker engine runs on this machine. The ports of a remote host cannot be tested from here. */
  readonly isHere: boolean;
  readonly info: EngineInfo;
}

export async function hostAgentErrors(
  engine: Engine,
  settings: ClusterSettings,
  names: Names,
  ownContainers: readonly FoundContainer[],
  { isHere, info }: AgentEngine,
): Promise<string[]> {
  if (!settings.hostAgent) return [];
  const agents = await findAgents({
    ...agentIn(engine, names.hostAgentDir),
    token: () => readRpcToken(ownContainers),
  });
  const ownProcess = agents.find(({ belonging }) => belonging === "own");
  const container = ownContainers.find((found) => found.name === names.host && mayHoldPorts(found));
  const isUp = ownProcess !== undefined || container !== undefined;
  const { hostAgentIn, hostAgentPort, rpcPort } = settings;
  // An advertised agent's port is checked with those of the other members.
  const isTaken = isHere
    ? settings.advertise === undefined &&
      // An agent keeps its port after its network is gone, and the address cannot be tested then.
      ((!isUp && agentAtPort(settings, agents) !== undefined) ||
        (await isPortTaken(settings, ownContainers, isUp)))
    : !isUp;
  const portUser =
    swarmPortUse(hostAgentPort, info) ?? (isHere ? describePortUser(settings, agents) : undefined);
  const testsRpcPort = isHere && !(await mayHaveRpcPort(rpcPort, ownProcess, container));
  const code = testsRpcPort ? await tryBinding("127.0.0.1", rpcPort) : undefined;
  const processAdvice = isHere ? `${assignment("hostAgentIn", "process")} or ` : "";
  return [
    !isHere &&
      !isUp &&
      (await hasRemoteAgentProcess(engine, settings, names, ownContainers)) &&
      "the host agent is a process on the engine's host, where only a command on that machine can end it; " +
        `${setAdvice("hostAgentIn", "container")} and ${upCommand()} there, then continue here`,
    hostAgentIn === "container" &&
      info.remapsUsers &&
      "the engine remaps the users of containers (userns-remap), so it refuses containers on the host's own " +
        `network, which the host agent needs; ${byUsage("run", "set")} ${processAdvice}${assignment("hostAgent", false)}`,
    isTaken && portUser && portError("hostAgentPort", hostAgentPort, portUser),
    code && portInUseError("rpcPort", "127.0.0.1", rpcPort, code),
  ].filter((error) => typeof error === "string");
}

/** A container counts as restarting also while it runs between two exits, and for its first seconds after the last. */
function mayHoldPorts({ isRunning, state }: FoundContainer): boolean {
  return isRunning || state === "restarting" || state === "paused";
}

/** Whether the stack's own agent has this RPC port, or one that cannot be read. */
async function mayHaveRpcPort(
  wanted: number,
  agent: RunningAgent | undefined,
  container: FoundContainer | undefined,
): Promise<boolean> {
  const ports = agent === undefined ? [] : [rpcPortOf(agent.pid)];
  if (container !== undefined) {
    const found = await inspectIfExists(container.engine, container.id);
    ports.push(rpcPortIn(found?.Config.Env ?? []));
  }
  return ports.some((port) => port === undefined || port === wanted);
}

/**
 * Whether the host agent runs as a process on a remote host. Its port is probed from a member, because the other
 * members still report an agent that was just removed as alive.
 */
async function hasRemoteAgentProcess(
  engine: Engine,
  { advertise, hostAgentPort: port, subnet }: ClusterSettings,
  names: Names,
  ownContainers: readonly FoundContainer[],
): Promise<boolean> {
  const [member] = runningAgentContainers(ownContainers);
  if (member === undefined) return false;
  const members = await membersSeenBy(containerView(member), 3000).catch(() => []);
  const isHost = ({ name, status }: Member) =>
    withoutSuffix(name) === names.host && status === "alive";
  if (!ownMembers(members, [namedAgent(member)]).some(isHost)) return false;
  const connection = await connectFrom(engine, member.id, advertise ?? subnet.gateway, port).catch(
    () => undefined,
  );
  connection?.destroy();
  return connection !== undefined;
}

/**
 * An unused loopback address: a port is taken there only if a process listens on all addresses. It is random, because
 * another stack may try the same port at the same moment.
 */
function unusedLoopback(): string {
  return `127.79.${randomInt(256)}.${randomInt(1, 255)}`;
}

/** Whether another process uses the port of the host agent, which listens only on the gateway address. */
async function isPortTaken(
  { hostAgentPort: port, subnet }: ClusterSettings,
  ownContainers: readonly FoundContainer[],
  isUp: boolean,
): Promise<boolean> {
  // A port that the seed publishes on all addresses is freed when the seed is replaced.
  const isOwn = ownContainers.some(({ published }) => published.includes(`0.0.0.0:${port}/tcp`));
  const addresses = [
    ...(isOwn ? [] : [unusedLoopback()]),
    ...(isOwn || isUp ? [] : [subnet.gateway]),
  ];
  const codes = await Promise.all(
    addresses.flatMap((address) => [tryBinding(address, port), tryBinding(address, port, "udp")]),
  );
  return codes.includes("EADDRINUSE");
}

function agentAtPort(
  { hostAgentPort: port, subnet }: ClusterSettings,
  agents: readonly RunningAgent[],
): RunningAgent | undefined {
  const endpoint = gossipEndpoint({ address: subnet.gateway, port });
  return agents.find(({ args }) => args.includes(`-bind=${endpoint}`));
}

/** Describes the process that uses the host agent's port, as the end of a sentence. */
function describePortUser(settings: ClusterSettings, agents: readonly RunningAgent[]): string {
  const { hostAgentPort: port, subnet } = settings;
  const found = agentAtPort(settings, agents);
  if (found === undefined) {
    return (
      `another process listens on that port, on all addresses or on ${subnet.gateway}; find it with ` +
      `\`sudo ss -lntup 'sport = :${port}'\``
    );
  }
  const { name, pid, dir = "a folder of another user" } = found;
  return (
    `${name}, process ${pid}, uses that port; it was started in ${dir}, and nothing shows that it belongs to this ` +
    `stack. If it does, end it with \`kill ${pid}\``
  );
}
