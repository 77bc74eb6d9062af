/** Reads the option `userland-proxy` of a Docker engine, which its API reports only from version 29. */
import { readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { parseArgs } from "node:util";
import type { Engine } from "./engine.ts";
import { isEngineOnThisHost } from "./engineInfo.ts";

const pidFile = "/run/docker.pid";

/** Undefined if it is unknown, as for any engine but this host's main one. */
export async function hasUserlandProxy(engine: Engine): Promise<boolean | undefined> {
  const isMain = /^unix:\/\/(\/var)?\/run\/docker\.sock$/.test(engine.address.host);
  return isMain && (await isEngineOnThisHost(engine)) ? readProxyOption() : undefined;
}

/**
 * The option of the running daemon, from its arguments or its file; undefined if it is unknown.
 *
 * @param root the folder that stands for `/`.
 */
export function readProxyOption(root = ""): boolean | undefined {
  const read = (path: string) => readFileSync(root + path, "utf8");
  const changedAt = (path: string) => statSync(root + path, { throwIfNoEntry: false })?.mtimeMs;
  try {
    const [program = "", ...args] = read(`/proc/${read(pidFile).trim()}/cmdline`).split("\0");
    if (basename(program) !== "dockerd") return undefined;
    const options = { "config-file": { type: "string" } } as const;
    const { values } = parseArgs({ args, options, strict: false });
    const { "userland-proxy": flag, "config-file": file = "/etc/docker/daemon.json" } = values;
    if (flag !== undefined) return !/^(0|f|false)$/i.test(String(flag));
    const writtenAt = changedAt(String(file));
    if (writtenAt === undefined) return true;
    const config = JSON.parse(read(String(file)).trim() || "{}") as Record<string, unknown>;
    if (config["userland-proxy"] === false) return false;
    // The daemon may have started with another value.
    return writtenAt > changedAt(pidFile)! ? undefined : true;
  } catch {
    // For example, only root may read the file.
    return undefined;
  }
}
