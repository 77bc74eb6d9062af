import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { networkInterfaces, type NetworkInterfaceInfo } from "node:os";
import { gossipPort } from "../../serf/config.ts";
import type { FoundContainer } from "../../docker/found.ts";
import type { EngineInfo } from "../../docker/engineInfo.ts";
import type { publishedPorts } from "../../settings/program/publishedPorts.ts";
import { otherPortAdvice } from "../../settings/rules.ts";

/** @returns the error's code, or undefined if the port is free. */
export async function tryBinding(
  address: string,
  port: number,
  protocol = "tcp",
): Promise<string | undefined> {
  const socket =
    protocol === "tcp"
      ? createServer().listen({ host: address, port, exclusive: true })
      : createSocket("udp4").bind({ address, port, exclusive: true });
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
 * Tests a port that Docker will publish. The stack's own containers release the port, on whichever address, before
 * their replacements bind it.
 */
export async function tryPublishing(
  ownContainers: readonly Pick<FoundContainer, "published">[],
  address: string,
  port: number,
  protocol = "tcp",
  attempt = tryBinding,
): Promise<string | undefined> {
  const published = ownContainers.flatMap((container) => container.published);
  const isOwn = (bindAddress: string) => published.includes(`${bindAddress}:${port}/${protocol}`);
  // While the port is bound on one address, it cannot be bound on the wildcard address.
  const testsEachAddress =
    wildcardAddresses.includes(address) &&
    published.some((binding) => binding.endsWith(`:${port}/${protocol}`));
  const candidates = testsEachAddress ? hostAddresses().map((found) => found.address) : [address];
  for (const candidate of candidates) {
    const code = await attempt(candidate, port, protocol);
    const isFree =
      code === undefined ||
      (code === "EADDRINUSE" && [candidate, ...wildcardAddresses].some(isOwn));
    // The Docker engine can bind privileged ports that this user cannot.
    if (!isFree && code !== "EACCES") return code;
  }
  return undefined;
}

/** The IPv4 addresses of this machine, each with the name of its interface. */
export function hostAddresses(): (NetworkInterfaceInfo & { readonly name: string })[] {
  return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.filter(({ family }) => family === "IPv4").map((found) => ({ ...found, name })),
  );
}

/** The errors for entries of `ports` that this host cannot publish. */
export async function publishedPortErrors(
  ports: ReturnType<typeof publishedPorts>,
  ownContainers: readonly FoundContainer[],
): Promise<string[]> {
  const errors = ports.map(async ({ setting, address, port, protocol }) => {
    const code = await tryPublishing(ownContainers, address, port, protocol);
    if (code === undefined) return [];
    const reason = code === "EADDRINUSE" ? "is in use" : `cannot be used (${code})`;
    return `${setting} wants ${protocol.toUpperCase()} port ${port} on ${address}, which ${reason}; choose another`;
  });
  return (await Promise.all(errors)).flat();
}

const wildcardAddresses = ["0.0.0.0", "::"];

/** Explains why the Docker engine itself listens on a port, as a Swarm node does, as the end of a sentence. */
export function swarmPortUse(port: number, { isSwarmNode }: EngineInfo): string | undefined {
  // Like Serf, Swarm gossips with memberlist, on memberlist's default port.
  return isSwarmNode && port === gossipPort
    ? "the engine is a Swarm node, which uses that port, TCP and UDP, on all addresses"
    : undefined;
}

export function portError(setting: string, port: number, reason: string): string {
  return `${setting} is ${port}, but ${reason}; ${otherPortAdvice(setting, port)}`;
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "is in use",
  EACCES: "requires privileges that this user does not have",
};

/** @param code the result of {@link tryBinding}. */
export function portInUseError(
  setting: string,
  address: string,
  port: number,
  code: string,
  protocol = "TCP",
): string {
  const reason = reasons[code] ?? `cannot be used (${code})`;
  return portError(setting, port, `${protocol} port ${port} on ${address} ${reason}`);
}
