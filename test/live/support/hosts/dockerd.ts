import { writeFileSync } from "node:fs";
import type { SimulatedHost } from "./host.ts";
import { startService } from "./service.ts";

/**
 * Starts a Docker engine on a simulated host, and returns when it is ready.
 *
 * @param dataRoot the folder for its images and containers. Its other files have the same name plus a suffix.
 * @param config additional settings for its configuration file.
 * @param env its environment. Default: this process's.
 */
export async function startDockerd(
  host: SimulatedHost,
  dataRoot: string,
  config: Readonly<Record<string, unknown>>,
  answers: () => Promise<unknown>,
  env?: NodeJS.ProcessEnv,
): Promise<void> {
  // Some versions of the engine derive their ID from a file there, which must survive a reboot.
  const identity = `${dataRoot}.etc`;
  await host.run("mkdir", ["-p", identity, "/etc/docker"]);
  await host.run("mount", ["--bind", identity, "/etc/docker"]);
  const own = {
    "data-root": dataRoot,
    // Not systemd, which might manage this machine's groups: these are removed with the host.
    "exec-opts": ["native.cgroupdriver=cgroupfs"],
    "cgroup-parent": `/${host.cgroup}`,
  };
  writeFileSync(`${dataRoot}.json`, JSON.stringify({ ...own, ...config }));
  await startService(host, {
    command: ["dockerd", "--config-file", `${dataRoot}.json`],
    log: `${dataRoot}.dockerd.log`,
    ...(env !== undefined && { env }),
    answers,
  });
}
