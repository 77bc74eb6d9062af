import { hostname } from "node:os";
import type { Engine } from "./engine.ts";
import { defaultSocket, parseEngineHost } from "./host.ts";
import { engineInfo, isEngineOnThisHost } from "./engineInfo.ts";

/**
 * The path of the engine's socket on the engine's own host, from where a container can mount it. The engine does not
 * report it.
 *
 * @returns undefined for a rootless engine whose address does not reveal the path.
 */
export async function engineSocket(engine: Engine): Promise<string | undefined> {
  const path = await socketInAddress(engine);
  // Both paths are the same file. Two spellings would replace a container whenever another user deploys.
  return path === "/run/docker.sock" ? defaultSocket : path;
}

async function socketInAddress(engine: Engine): Promise<string | undefined> {
  const address = parseEngineHost(engine.address.host)!;
  if (address.kind === "ssh" && address.socket !== undefined) return address.socket;
  const { isRootless, name } = await engineInfo(engine);
  if (address.kind === "unix") {
    // Otherwise the socket is forwarded, as that of Docker Desktop is.
    const isOnThisHost = isRootless ? name === hostname() : await isEngineOnThisHost(engine);
    if (isOnThisHost) return address.path;
  }
  return isRootless ? undefined : defaultSocket;
}
