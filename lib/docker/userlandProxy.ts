/** Reads the option `userland-proxy` of a Docker engine, which its API reports only from version 29. */
import { readFile, stat } from "node:fs/promises";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { CommandError } from "../system/run.ts";
import type { Engine } from "./engine.ts";
import { engineInfo, isEngineOnThisHost } from "./engineInfo.ts";
import { defaultSocket, parseEngineHost } from "./host.ts";
import { runBySsh, type SshAddress } from "./ssh.ts";

/** Reads a file of the engine's host. Returns undefined if there is none, and fails if that is unknown. */
type HostFiles = (path: string) => Promise<{ text: string; changedAt: number } | undefined>;

/**
 * Docker's API does not report that option, so it is read from the files of the engine's host. That works only for the engine
 * at the default socket, on this machine or through SSH.
 *
 * @returns undefined for any other engine.
 */
export async function hasUserlandProxy(engine: Engine): Promise<boolean | undefined> {
  const address = parseEngineHost(engine.address.host);
  const isMain = (socket = defaultSocket) => /^(\/var)?\/run\/docker\.sock$/.test(socket);
  if (address?.kind === "unix" && isMain(address.path) && (await isEngineOnThisHost(engine)))
    return await readProxyOption(localFiles);
  // The user's own engine may be the default of the docker client there.
  if (address?.kind === "ssh" && isMain(address.socket) && !(await engineInfo(engine)).isRootless)
    return await readProxyOption(filesBySsh(address));
  return undefined;
}

export const localFiles: HostFiles = async (path) => {
  try {
    return { text: await readFile(path, "utf8"), changedAt: (await stat(path)).mtimeMs };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
};

export function filesBySsh(address: SshAddress): HostFiles {
  const script = 'LC_ALL=C stat -L -c %Y -- "$1" && cat -- "$1"';
  return async (path) => {
    try {
      const output = await runBySsh(address, ["sh", "-c", script, "sh", path]);
      const [, seconds, text = ""] = /^(\d+)\n(.*)$/s.exec(output) ?? [];
      // A key may be restricted to the docker client.
      if (seconds === undefined) throw new Error(`${address.hostname} has run another command`);
      return { text, changedAt: Number(seconds) * 1000 };
    } catch (error) {
      const isMissing =
        error instanceof CommandError && /^stat: .*No such file/m.test(error.stderr);
      if (isMissing) return undefined;
      throw error;
    }
  };
}

/** The option of the running daemon, from its arguments or its file; undefined if it is unknown. */
export async function readProxyOption(read: HostFiles): Promise<boolean | undefined> {
  try {
    const pid = await read("/run/docker.pid");
    if (pid === undefined) return undefined;
    const commandLine = await read(`/proc/${pid.text.trim()}/cmdline`);
    const [program = "", ...args] = commandLine?.text.split("\0") ?? [];
    if (basename(program) !== "dockerd") return undefined;
    const options = { "config-file": { type: "string" } } as const;
    const { values } = parseArgs({ args, options, strict: false });
    const { "userland-proxy": flag, "config-file": path = "/etc/docker/daemon.json" } = values;
    if (flag !== undefined) return !/^(0|f|false)$/i.test(String(flag));
    const file = await read(String(path));
    if (file === undefined) return true;
    const config = JSON.parse(file.text.trim() || "{}") as Record<string, unknown>;
    if (config["userland-proxy"] === false) return false;
    // The daemon may have started with another value.
    return file.changedAt > pid.changedAt ? undefined : true;
  } catch {
    // For example, only root may read the file.
    return undefined;
  }
}
