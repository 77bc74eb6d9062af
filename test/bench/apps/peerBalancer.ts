import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { docker } from "../../support/docker.ts";
import { benchLabel } from "../support/place.ts";
import { configTemplate, configWithDns } from "./haproxyConfig.ts";
import { balancerPort, prefix } from "./names.ts";

/** What the other tools need to run HAProxy. */
export interface PeerBalancer {
  readonly image: string;
  /** The path of {@link configWithDns}. */
  readonly dnsConfigFile: string;
  /** The path of {@link configTemplate}. */
  readonly templateFile: string;
}

/** Writes the configurations into a folder. */
export async function preparePeerBalancer(image: string, folder: string): Promise<PeerBalancer> {
  const dnsConfigFile = join(folder, "haproxy.cfg");
  const templateFile = join(folder, "haproxy.template");
  await writeFile(dnsConfigFile, configWithDns(), { mode: 0o644 });
  await writeFile(templateFile, configTemplate(), { mode: 0o644 });
  return { image, dnsConfigFile, templateFile };
}

/** The label of the container that {@link startBalancer} starts. */
export const balancerLabel = `${prefix}.role=balancer`;

/** @param args the rest of the command line of `docker run`, with the image. */
export async function startBalancer(...args: readonly string[]): Promise<void> {
  await docker([
    ...["run", "--detach", "--restart=always", `--name=${prefix}-balancer`],
    ...[`--label=${benchLabel}=1`, `--label=${balancerLabel}`],
    ...[`--network=${prefix}`, `--publish=127.0.0.1:${balancerPort}:8080`],
    // After the official image's SIGUSR1, HAProxy would refuse connections for as long as a WebSocket stays open.
    "--stop-signal=SIGTERM",
    ...args,
  ]);
}
