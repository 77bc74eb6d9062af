import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../../lib/system/run.ts";
import { docker } from "../../support/docker.ts";
import { benchLabel } from "../support/place.ts";
import { folderPrefix } from "../support/projectCopy.ts";
import type { AppContender } from "./contender.ts";
import { balancerPort, plainPort, prefix, webPort } from "./names.ts";
import type { ThroughputRound } from "./result.ts";
import { firstOf } from "./scenarios.ts";

/** Many short rounds, because the speed of a shared machine changes within seconds. */
const rounds = 15;
const seconds = 1;

/**
 * Compares a contender's balancer with a plain forwarding HAProxy in front of the same instances. The runs alternate.
 *
 * @returns nothing if `wrk` is not installed.
 */
export async function compareThroughput(contender: AppContender): Promise<ThroughputRound[]> {
  const hasWrk = await run("which", ["wrk"]).then(
    () => true,
    () => false,
  );
  if (!hasWrk) return [];
  const name = `${prefix}-plain`;
  const folder = await mkdtemp(join(tmpdir(), folderPrefix));
  try {
    const [network, addresses] = await networkAndAddresses(await contender.instances());
    const file = join(folder, "haproxy.cfg");
    await writeFile(file, plainConfig(addresses), { mode: 0o644 });
    const image = await docker([
      "inspect",
      "--format={{.Image}}",
      await firstOf(contender.balancers),
    ]);
    await docker([
      ...["run", "--detach", `--name=${name}`, `--label=${benchLabel}=1`, `--network=${network}`],
      ...[`--publish=127.0.0.1:${plainPort}:8080`, `--volume=${file}:/etc/plain.cfg:ro`],
      ...["--entrypoint=haproxy", image.trim(), "-W", "-db", "-f", "/etc/plain.cfg"],
    ]);
    const throughput: ThroughputRound[] = [];
    for (let round = 0; round < rounds; round++) {
      throughput.push({ own: await rate(balancerPort), plain: await rate(plainPort) });
    }
    return throughput;
  } finally {
    await docker(["rm", "--force", name]).catch(() => undefined);
    await rm(folder, { recursive: true });
  }
}

/** The network that the instances share, and their addresses there. */
async function networkAndAddresses(instances: readonly string[]): Promise<[string, string[]]> {
  const found = JSON.parse(await docker(["inspect", ...instances])) as {
    readonly NetworkSettings: { readonly Networks: Record<string, { readonly IPAddress: string }> };
  }[];
  const networks = found.map(({ NetworkSettings }) => NetworkSettings.Networks);
  const [name] = Object.keys(networks[0]!);
  return [name!, networks.map((network) => network[name!]!.IPAddress)];
}

function plainConfig(addresses: readonly string[]): string {
  const servers = addresses.map(
    (address, index) => `    server web-${index} ${address}:${webPort} check`,
  );
  return `\
global
    maxconn 2000

defaults
    mode http
    timeout connect 5s
    timeout client 60s
    timeout server 60s

listen web
    bind :8080
${servers.join("\n")}
`;
}

/** Requests per second. */
async function rate(port: number): Promise<number> {
  const load = ["--threads=1", "--connections=20", `--duration=${seconds}s`];
  const text = await run("wrk", [...load, `http://127.0.0.1:${port}/`], { timeout: 60_000 });
  const [, value] = /^Requests\/sec: +([\d.]+)$/m.exec(text) ?? [];
  if (value === undefined) throw new Error(`wrk did not report the requests per second:\n${text}`);
  return Number(value);
}
