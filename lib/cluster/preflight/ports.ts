import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { networkInterfaces } from "node:os";
import { gossipPort } from "../../serf/config.ts";
import type { FoundContainer } from "../../docker/found.ts";
import type { EngineFacts } from "../../docker/engineInfo.ts";
import { chooseOther } from "../../settings/rules.ts";

/** @returns the error's code, or undefined if the port is free. */
export function tryTcp(address: string, port: number): Promise<string | undefined> {
  return faultOf(createServer().listen({ host: address, port, exclusive: true }));
}

export function tryUdp(address: string, port: number): Promise<string | undefined> {
  return faultOf(createSocket("udp4").bind({ address, port, exclusive: true }));
}

async function faultOf(socket: Server | Socket): Promise<string | undefined> {
  try {
    await once(socket, "listening");
    return undefined;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code ?? message;
  } finally {
    await new Promise<void>((resolve) => void socket.close(() => resolve()));
  }
}

/**
 * Tests a port that the engine is to publish. What the stack's own containers have of it, perhaps at another address, they
 * give back before the new ones take it.
 */
export async function tryPublishing(
  own: readonly Pick<FoundContainer, "published">[],
  address: string,
  port: number,
  attempt = tryTcp,
): Promise<string | undefined> {
  const published = own.flatMap((container) => container.published);
  const isOwn = (at: string) => published.includes(`${at}:${port}/tcp`);
  // While one address has the port, nobody can take it at all of them.
  const isSplit =
    everywhere.includes(address) && published.some((at) => at.endsWith(`:${port}/tcp`));
  const all = Object.values(networkInterfaces()).flatMap((interfaces = []) => interfaces);
  const ownAddresses = all.filter(({ family }) => family === "IPv4").map((one) => one.address);
  for (const at of isSplit ? ownAddresses : [address]) {
    const code = await attempt(at, port);
    const isFree = code === undefined || (code === "EADDRINUSE" && [at, ...everywhere].some(isOwn));
    // The engine may take ports that this user may not.
    if (!isFree && code !== "EACCES") return code;
  }
  return undefined;
}

const everywhere = ["0.0.0.0", "::"];

/** Why the engine itself listens on a port, as a Swarm node does for other nodes; as the rest of a sentence. */
export function useOfSwarm(port: number, { isSwarmNode }: EngineFacts): string | undefined {
  // Like Serf, Swarm gossips with memberlist, on memberlist's default port.
  return isSwarmNode && port === gossipPort
    ? "the engine is a Swarm node, which uses that port, TCP and UDP, on all addresses"
    : undefined;
}

export function portError(setting: string, port: number, reason: string): string {
  return `${setting} is ${port}, but ${reason}; ${chooseOther(setting, port)}`;
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "is in use",
  EACCES: "requires privileges that this user does not have",
};

/** @param code the result of {@link tryTcp}. */
export function takenPort(
  setting: string,
  address: string,
  port: number,
  code: string,
  protocol = "TCP",
): string {
  const reason = reasons[code] ?? `cannot be used (${code})`;
  return portError(setting, port, `${protocol} port ${port} on ${address} ${reason}`);
}
