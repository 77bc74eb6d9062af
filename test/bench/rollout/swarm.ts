/** `docker service update`, on the engine of a simulated host, so that this machine's engine joins no Swarm. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { startDockerd } from "../../live/support/hosts/dockerd.ts";
import { Site, siteFolder } from "../../live/support/hosts/site.ts";
import { docker } from "../../support/docker.ts";
import { balancerPort, webPort } from "../apps/names.ts";
import { runChild } from "../support/child.ts";
import { Observer, type Outcome } from "./observe.ts";
import {
  bad,
  checkCommand,
  imageOf,
  type ImageVersion,
  imageVersions,
  proxyPort,
  proxyTemplate,
  startTimeout,
} from "./web.ts";

/** The outcomes with one value of `--update-order`. */
export interface SwarmOutcomes {
  readonly order: string;
  readonly good: Outcome;
  /** Includes the automatic rollback. */
  readonly bad: Outcome;
}

const network = { name: "serf-roll", prefix: "10.213.88" };
const folder = siteFolder(network);
const socket = `unix://${join(folder, "docker.sock")}`;
const service = "web";
const overlay = "rollout";

/** `start-first` is the usual advice against downtime. `stop-first` has no extra containers, like our members. */
const updates = [
  { order: "start-first", version: "2" },
  { order: "stop-first", version: "3" },
] as const;

/** In seconds. Before Docker 25, a new task gets its first check only after one interval. */
const checkInterval = 2;
const checkRetries = 3;

export async function measureSwarm(
  replicas: number,
  haproxyImage: string,
): Promise<SwarmOutcomes[]> {
  const site = await Site.open(network);
  try {
    const address = await startSwarm(site);
    await copyImages([haproxyImage, ...imageVersions.map(imageOf)]);
    await createService(replicas);
    await startProxy(haproxyImage, replicas);
    const observer = new Observer(address, replicas);
    await observer.waitUntilAllServe({ image: "1", payload: "" });
    const outcomes: SwarmOutcomes[] = [];
    for (const { order, version } of updates) {
      const time = async (title: string, image: ImageVersion) => {
        const outcome = await observer.time(`Swarm, ${order}, ${title}`, () => update(image));
        await observer.waitUntilAllServe({ image: version, payload: "" });
        return outcome;
      };
      // A rollback restores the previous options, so they are set on their own.
      await dockerThere("service", "update", "--detach", ...orderOptions(order), service);
      outcomes.push({
        order,
        good: await time("image", version),
        bad: await time("bad image", bad),
      });
    }
    return outcomes;
  } finally {
    await site.close();
  }
}

/** A quarter of the replicas, rounded down as with our default. */
export function parallelismOf(replicas: number): number {
  return Math.max(1, Math.floor(replicas / 4));
}

/** Our proxy's configuration, with Docker's DNS server in place of the member list. */
export function proxyConfig(replicas: number): string {
  // Old and new tasks overlap, and a task that has left keeps its slot for a moment.
  const slots = 2 * replicas;
  const servers = `\n  server-template web- ${slots} tasks.${service}:${webPort} resolvers engine init-addr none`;
  const resolvers = `
resolvers engine
  nameserver dns 127.0.0.11:53
  accepted_payload_size 8192
  # Swarm stops a task two seconds after it has removed its address.
  timeout resolve 250ms
  hold valid 250ms
`;
  return proxyTemplate().replace(/\n\{\{- range [^]*\{\{- end \}\}/, servers) + resolvers;
}

async function dockerThere(...args: string[]): Promise<string> {
  return (await runChild(["docker", "--host", socket, ...args])).output;
}

/** Returns the address of the Swarm's only node. */
async function startSwarm(site: Site): Promise<string> {
  const host = await site.host(network.name, 2);
  await startDockerd(host, join(folder, "docker"), { hosts: [socket] }, () =>
    dockerThere("version"),
  );
  // The default pool contains the host's own network.
  const pool = "--default-addr-pool=10.215.0.0/16";
  await dockerThere("swarm", "init", `--advertise-addr=${host.address}`, pool);
  await dockerThere("network", "create", "--driver=overlay", "--attachable", overlay);
  return host.address;
}

async function copyImages(images: readonly string[]): Promise<void> {
  const archive = join(folder, "images.tar");
  await docker(["save", "--output", archive, ...images], 300_000);
  await dockerThere("load", "--input", archive);
}

async function createService(replicas: number): Promise<void> {
  const parallelism = parallelismOf(replicas);
  await dockerThere(
    ...["service", "create", `--name=${service}`, `--replicas=${replicas}`, "--no-resolve-image"],
    // The routing mesh and virtual IPs need IP_VS, which not every kernel has.
    ...[`--network=${overlay}`, "--endpoint-mode=dnsrr"],
    ...[`--health-cmd=${checkCommand}`, `--health-interval=${checkInterval}s`],
    `--health-retries=${checkRetries}`,
    // So that Swarm gives up on a task when we give up on a member.
    `--health-start-period=${startTimeout - checkRetries * checkInterval}s`,
    ...[`--update-parallelism=${parallelism}`, `--rollback-parallelism=${parallelism}`],
    // The command waits this long at its end. The default of 5 s has no counterpart under `minUptime: 0`.
    ...["--update-monitor=1s", "--rollback-monitor=1s"],
    ...["--update-failure-action=rollback", "--restart-delay=0s"],
    imageOf("1"),
  );
}

async function startProxy(image: string, replicas: number): Promise<void> {
  const file = join(folder, "haproxy.cfg");
  await writeFile(file, proxyConfig(replicas), { mode: 0o644 });
  await dockerThere(
    ...["run", "--detach", `--network=${overlay}`, `--publish=${balancerPort}:${proxyPort}`],
    ...[`--volume=${file}:/etc/haproxy.cfg:ro`, "--entrypoint=haproxy", image],
    ...["-W", "-db", "-f", "/etc/haproxy.cfg"],
  );
}

function orderOptions(order: string): string[] {
  return [`--update-order=${order}`, `--rollback-order=${order}`];
}

async function update(version: ImageVersion): Promise<void> {
  const command = ["service", "update", `--image=${imageOf(version)}`, "--no-resolve-image"];
  try {
    await dockerThere(...command, service);
  } catch (error) {
    // Only some clients fail after a rollback, so the service's own status decides below.
    if (version !== bad) throw error;
  }
  const format = "--format={{.UpdateStatus.State}}";
  const state = (await dockerThere("service", "inspect", format, service)).trim();
  if (state.startsWith("rollback") !== (version === bad)) {
    throw new Error(`The update to ${imageOf(version)} has ended in the state ${state}.`);
  }
}
