import { rm } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../../../../lib/system/run.ts";
import { stackLabel } from "../../../../lib/naming/labels.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { startDockerd } from "../../support/hosts/dockerd.ts";
import type { SimulatedHost } from "../../support/hosts/host.ts";
import type { Site } from "../../support/hosts/site.ts";
import { engineConfig, engineEnvironment, type EnginePlan } from "./plan.ts";

/** A Docker engine on a simulated host. */
export class BedEngine {
  /** The name of its host, and of its node in the Swarm. */
  readonly name: string;
  readonly address: string;
  /** For clients on this machine and on the other hosts; without TLS. */
  readonly dockerHost: string;
  /** The same on this machine alone, and also while its link is cut. */
  readonly socketHost: string;
  readonly #plan: EnginePlan;
  /** It can be killed like a machine that loses its power, and cut off. */
  readonly host: SimulatedHost;

  private constructor(plan: EnginePlan, host: SimulatedHost) {
    this.#plan = plan;
    this.host = host;
    this.name = plan.name;
    this.address = plan.address;
    this.dockerHost = `tcp://${plan.address}:2375`;
    this.socketHost = `unix://${plan.socket}`;
  }

  /** Starts a host with an engine, and returns when the engine is ready. Nothing is left of an earlier bed's stacks. */
  static async start(site: Site, plan: EnginePlan): Promise<BedEngine> {
    const engine = new BedEngine(plan, await site.host(plan.name, plan.number));
    for (const name of ["containers", "network", "swarm", "volumes"]) {
      await rm(join(plan.dataRoot, name), { recursive: true, force: true });
    }
    await engine.#startEngine();
    await engine.docker(["image", "prune", "--all", "--force", `--filter=label=${stackLabel}`]);
    return engine;
  }

  /**
   * Runs the docker client with this engine.
   *
   * @param timeout milliseconds. Default: 60,000.
   */
  async docker(args: readonly string[], timeout = 60_000): Promise<string> {
    return await run("docker", ["--host", this.socketHost, ...args], { timeout });
  }

  /** Starts a killed engine, or reboots its host. Returns when the engine is ready. */
  async restart(): Promise<void> {
    if (this.host.isUp) await this.#shutDown();
    await this.host.kill();
    await this.host.start();
    await this.#startEngine();
  }

  async #startEngine(): Promise<void> {
    const answers = () => this.docker(["version"], 15_000);
    const env = engineEnvironment(process.env);
    await startDockerd(this.host, this.#plan.dataRoot, engineConfig(this.#plan), answers, env);
  }

  async #shutDown(): Promise<void> {
    const isThere = (path: string) =>
      this.host.run("test", ["-e", path]).then(
        () => true,
        () => false,
      );
    const pid = (await this.host.run("cat", ["/run/docker.pid"])).trim();
    await this.host.run("sh", ["-c", `kill ${pid}`]);
    await eventually(`The end of the engine on ${this.name}`, 60_000, async () =>
      (await isThere(`/proc/${pid}`)) ? undefined : true,
    );
  }
}
