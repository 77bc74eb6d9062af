import { join } from "node:path";
import { claimEntries, releaseEntries } from "../../../../lib/cluster/neighbourTable/limits.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { docker } from "../../../support/docker.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { Site } from "../../support/hosts/site.ts";
import { BedEngine } from "./bedEngine.ts";
import {
  bedFolder,
  bedNetwork,
  type BedSize,
  overlayPool,
  planEngine,
  registryAddress,
} from "./plan.ts";
import { startRegistry } from "./registry.ts";

/**
 * Several Docker engines on this machine that form a Swarm, and an image registry. Each engine is on a simulated host
 * with its own network, so that it can fail and be cut off like a machine. Needs root on Linux. Each worker of vitest
 * can have one bed at a time. When the process that created it dies, its processes exit, and the next start removes the
 * rest.
 */
export class SwarmBed {
  engines: readonly BedEngine[] = [];
  /** `ADDRESS:PORT` of the registry, for the engines and for clients on this machine; without TLS. */
  readonly registry = registryAddress;
  #site: Site | undefined;

  /** An existing bed. */
  static async start(size: BedSize): Promise<SwarmBed> {
    const bed = new SwarmBed();
    await bed.open(size);
    return bed;
  }

  /**
   * Starts the engines and the registry, and returns when all nodes of the Swarm are ready. Builds the registry if it is
   * not in the cache, which takes minutes.
   *
   * @param diskFolder where the first engine, which builds the images, keeps its base images and its build cache for the
   *   next bed. Default: it starts empty.
   * @throws Error with the reason when that is not possible on this machine.
   */
  async open(
    { engines: count, managers, entries = 0 }: BedSize,
    diskFolder?: string,
  ): Promise<void> {
    const site = await Site.open(bedNetwork);
    this.#site = site;
    try {
      if (entries > 0)
        await claimEntries(clientEngine(), claimant, { entries, generation: claimant });
      await startRegistry(site);
      const plans = Array.from({ length: count }, (_, index) =>
        planEngine(index + 1, index === 0 ? diskFolder : undefined),
      );
      const starts = await Promise.allSettled(plans.map((plan) => BedEngine.start(site, plan)));
      this.engines = starts.map((start) => {
        if (start.status === "rejected") throw start.reason;
        return start.value;
      });
      await formSwarm(this.engines, managers);
    } catch (error) {
      await close(site);
      throw error;
    }
  }

  /** Removes what a killed run left of a bed. */
  static async clean(): Promise<void> {
    await close(await Site.open(bedNetwork));
  }

  /** The first engine, which is a manager. */
  get manager(): BedEngine {
    return this.engines[0]!;
  }

  /** Where a stack has its image. */
  get registrySettings() {
    return { registry: `${this.registry}/serf`, registryInsecure: true };
  }

  /** The settings of a stack whose members are services. */
  get serviceSettings() {
    const dockerHost = this.manager.dockerHost;
    return { ...this.registrySettings, swarm: "services", dockerHost, convergenceTimeout: 180 };
  }

  /** The engines as stacks of containers name them: a, b and c. */
  get engineSettings() {
    return this.engines.map(({ dockerHost: host }, index) => ({ name: "abcde"[index]!, host }));
  }

  /**
   * Pushes an image of this machine's engine to the registry. It is no longer on the engines afterwards.
   *
   * @param repository its name in the registry.
   * @returns its reference by digest.
   */
  async publish(image: string, repository: string): Promise<string> {
    const archive = join(bedFolder, "image.tar");
    await docker(["save", "--output", archive, image], 300_000);
    const loaded = await this.manager.docker(["load", "--input", archive], 300_000);
    const source = /^Loaded image(?: ID)?: (\S+)$/m.exec(loaded)?.[1];
    if (source === undefined) throw new Error(`The engine loaded no image: ${loaded}`);
    const target = `${this.registry}/${repository}`;
    await this.manager.docker(["tag", source, target]);
    const pushed = await this.manager.docker(["push", target], 300_000);
    const digest = /\bdigest: (sha256:[0-9a-f]{64})\b/.exec(pushed)?.[1];
    if (digest === undefined) throw new Error(`The registry reported no digest: ${pushed}`);
    await this.manager.docker(["image", "rm", target, source]);
    return `${target}@${digest}`;
  }

  /** Removes the bed with everything in it. May be called again. */
  async stop(): Promise<void> {
    if (this.#site !== undefined) await close(this.#site);
  }
}

/** The bed's claim on the kernel's neighbour table. */
const claimant = bedNetwork.name;

async function close(site: Site): Promise<void> {
  await site.close();
  await releaseEntries(clientEngine(), claimant);
}

/** Joins engines to a Swarm. The first ones become managers. Returns when all nodes are ready. */
async function formSwarm(engines: readonly BedEngine[], managers: number): Promise<void> {
  const [first, ...others] = engines as [BedEngine, ...BedEngine[]];
  const as = (engine: BedEngine) => ["--advertise-addr", engine.address];
  await first.docker(["swarm", "init", ...as(first), "--default-addr-pool", overlayPool]);
  const token = async (role: string) =>
    (await first.docker(["swarm", "join-token", "--quiet", role])).trim();
  const join = async (engine: BedEngine, role: string) =>
    engine.docker(
      ["swarm", "join", "--token", await token(role), ...as(engine), `${first.address}:2377`],
      90_000,
    );
  // One manager at a time: each changes the quorum size.
  for (const engine of others.slice(0, managers - 1)) await join(engine, "manager");
  await Promise.all(others.slice(managers - 1).map((engine) => join(engine, "worker")));
  await eventually("The Swarm with all nodes ready", 60_000, async () => {
    const nodes = await first.docker(["node", "ls", "--format", "{{.Status}}"], 15_000);
    return nodes.match(/^Ready$/gm)?.length === engines.length || undefined;
  });
}
