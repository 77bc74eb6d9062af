import { rmSync } from "node:fs";
import { tryReadFile } from "../../../lib/system/optionalFiles.ts";

/** Where the Docker engine's programs record their process IDs, by program. */
const enginePidFiles = {
  dockerd: "/var/run/docker.pid",
  containerd: "/var/run/docker/containerd/containerd.pid",
};

/**
 * An engine that was killed, as when a dev container stops, leaves these files behind. Once another process has such an ID,
 * dockerd takes it for a running engine, and does not start.
 */
export function removeStalePidFiles(files: Record<string, string> = enginePidFiles): void {
  for (const [program, file] of Object.entries(files)) {
    const pid = tryReadFile(file)?.trim();
    const owner = pid && tryReadFile(`/proc/${pid}/comm`)?.trim();
    if (owner && owner !== program) rmSync(file, { force: true });
  }
}
