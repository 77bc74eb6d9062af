import type { EngineFacts } from "../../docker/engineInfo.ts";
import { agentsThatRun, type FoundContainer } from "../../docker/found.ts";
import { connectFrom } from "../../docker/tunnel.ts";
import { assignment, byUsage, setAdvice, upCommand } from "../../host/advice.ts";
import type { Names } from "../../naming/names.ts";
import { gossipEndpoint } from "../../serf/config.ts";
import { agentIn, findAgents, type RunningAgent, tokenIn } from "../../serf/stackAgent.ts";
import type { ClusterSettings } from "../../settings/types.ts";
import { membersSeenBy, viewThrough } from "../membership/views.ts";
import { portError, takenPort, tryTcp, tryUdp, useOfSwarm } from "./ports.ts";

/** Where the agents will run. */
export interface AgentEngine {
  /** Whether the engine's host is this one. The ports of another cannot be tested from here. */
  readonly isHere: boolean;
  readonly engine: EngineFacts;
}

export async function hostAgentErrors(
  settings: ClusterSettings,
  names: Names,
  own: readonly FoundContainer[],
  { isHere, engine }: AgentEngine,
): Promise<string[]> {
  if (!settings.hostAgent) return [];
  const agents = await findAgents({ ...agentIn(names.hostAgentDir), token: () => tokenIn(own) });
  const isUp =
    agents.some(({ belonging }) => belonging === "own") ||
    own.some(({ name, isRunning }) => name === names.host && isRunning);
  const { hostAgentIn, hostAgentPort, rpcPort } = settings;
  const isTaken = isHere ? await isPortTaken(settings, own, isUp) : !isUp;
  const holder =
    useOfSwarm(hostAgentPort, engine) ?? (isHere ? processAt(settings, agents) : undefined);
  const code = isHere && !isUp ? await tryTcp("127.0.0.1", rpcPort) : undefined;
  const other = isHere ? `${assignment("hostAgentIn", "process")} or ` : "";
  return [
    !isHere &&
      !isUp &&
      (await isProcessThere(settings, names, own)) &&
      "the host's agent is a process on the engine's host, where only a command on that machine can end it; " +
        `${setAdvice("hostAgentIn", "container")} and ${upCommand()} there, then continue here`,
    hostAgentIn === "container" &&
      engine.remapsUsers &&
      "the engine remaps the users of containers (userns-remap), so it refuses containers on the host's own " +
        `network, which the host's agent needs; ${byUsage("run", "set")} ${other}${assignment("hostAgent", false)}`,
    isTaken && holder && portError("hostAgentPort", hostAgentPort, holder),
    code && takenPort("rpcPort", "127.0.0.1", rpcPort, code),
  ].filter((obstacle) => typeof obstacle === "string");
}

/**
 * Whether the host's agent runs on another machine although no container has it. That machine's ports can be tested from a
 * member, and it must still listen: the others take an agent that was just removed for alive.
 */
async function isProcessThere(
  { hostAgentPort: port, subnet }: ClusterSettings,
  names: Names,
  own: readonly FoundContainer[],
): Promise<boolean> {
  const [member] = agentsThatRun(own);
  if (member === undefined) return false;
  const members = await membersSeenBy(viewThrough(member), 3000).catch(() => []);
  if (!members.some(({ name, status }) => name === names.host && status === "alive")) return false;
  const connection = await connectFrom(member.id, subnet.gateway, port).catch(() => undefined);
  connection?.destroy();
  return connection !== undefined;
}

/** An unused loopback address: a port is taken there only if a process listens on all addresses. */
const anyLoopback = "127.79.46.1";

/** Whether others have the port of the host's agent, which listens on the gateway's address only. */
async function isPortTaken(
  { hostAgentPort: port, subnet }: ClusterSettings,
  own: readonly FoundContainer[],
  isUp: boolean,
): Promise<boolean> {
  // A port that the seed publishes on all addresses is freed when the seed is replaced.
  const isOwn = own.some(({ published }) => published.includes(`0.0.0.0:${port}/tcp`));
  const addresses = [...(isOwn ? [] : [anyLoopback]), ...(isOwn || isUp ? [] : [subnet.gateway])];
  const codes = await Promise.all(
    addresses.flatMap((address) => [tryTcp(address, port), tryUdp(address, port)]),
  );
  return codes.includes("EADDRINUSE");
}

/** Which process has the port of the host's agent, as the rest of a sentence. */
function processAt(
  { hostAgentPort: port, subnet: { gateway } }: ClusterSettings,
  agents: readonly RunningAgent[],
): string {
  const endpoint = gossipEndpoint({ address: gateway, port });
  const found = agents.find(({ args }) => args.includes(`-bind=${endpoint}`));
  if (found === undefined) {
    return (
      `another process listens on that port, on all addresses or on ${gateway}; find it with ` +
      `\`sudo ss -lntup 'sport = :${port}'\``
    );
  }
  const { name, pid, dir = "a folder of another user" } = found;
  return (
    `${name}, process ${pid}, uses that port; it was started in ${dir}, and nothing shows that it belongs to this ` +
    `stack. If it does, end it with \`kill ${pid}\``
  );
}
