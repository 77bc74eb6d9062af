import { hostname } from "node:os";
import { chosenEngine } from "./context.ts";
import { defaultHost, defaultSocket, parseEngineHost } from "./host.ts";
import { engineInfo, isEngineOnThisHost } from "./engineInfo.ts";

/**
 * The path of the engine's socket on the engine's own host, from where a container can mount it. The engine does not
 * report it.
 *
 * @returns undefined for a rootless engine whose address does not reveal the path.
 */
export async function engineSocket(): Promise<string | undefined> {
  const path = await socketInAddress();
  // Both paths are the same file. Two spellings would replace a container whenever another user deploys.
  return path === "/run/docker.sock" ? defaultSocket : path;
}

async function socketInAddress(): Promise<string | undefined> {
  const address = parseEngineHost(chosenEngine()?.host ?? defaultHost)!;
  if (address.kind === "ssh" && address.socket !== undefined) return address.socket;
  const { isRootless, name } = await engineInfo();
  if (address.kind === "unix") {
    // Otherwise the socket is forwarded, as that of Docker Desktop is.
    const isOnThisHost = isRootless ? name === hostname() : await isEngineOnThisHost();
    if (isOnThisHost) return address.path;
  }
  return isRootless ? undefined : defaultSocket;
}
