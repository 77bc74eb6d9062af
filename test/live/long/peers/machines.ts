/** Machines on one network, without a Swarm or a registry: some with a Docker engine and a clone each, and one with only Serf. */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { pause, run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { startDockerd } from "../../support/hosts/dockerd.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import type { SimulatedHost } from "../../support/hosts/host.ts";
import { addressOf, type NetworkPlan } from "../../support/hosts/network.ts";
import { startService } from "../../support/hosts/service.ts";
import { Site, siteFolder } from "../../support/hosts/site.ts";
import { loadWarmImages } from "../../support/hosts/warmImages.ts";
import { type Config, configText, Project } from "../../support/project.ts";
import { parseMembers } from "../../support/serfMembers.ts";

/** Every machine has a stack of this name. */
export const stack = "dev";

/** `SERF_TEST_DOCKERD` names a folder with another dockerd than the one on the `PATH`. */
const engineEnvironment = {
  ...process.env,
  PATH: [process.env["SERF_TEST_DOCKERD"], process.env["PATH"]].filter(Boolean).join(delimiter),
};

/** The major version of the machines' engines. Before 23, a new stack is refused on one without the userland proxy. */
export async function dockerVersion(): Promise<number> {
  return Number(/\d+/.exec(await run("dockerd", ["--version"], { env: engineEnvironment }))?.[0]);
}

interface Boot {
  /** Milliseconds from the engine's first answer until the machine has its address. Default: it has it from the start. */
  readonly addressDelay?: number;
  /** A script that runs before the engine starts, in place of the system's configuration. */
  readonly configure?: string;
}

/** A host with a Docker engine and a clone of the project. */
export class Machine {
  readonly address: string;
  readonly project = new Project(600_000);
  /** `host.cut()` and `host.heal()` switch its link, and `host.kill()` is a power failure. */
  host!: SimulatedHost;
  /** A change takes effect when the engine next starts. */
  hasUserlandProxy: boolean;
  readonly #name: string;
  readonly #number: number;
  readonly #gateway: string;
  readonly #folder: string;
  #hasFile = false;

  constructor(network: NetworkPlan, name: string, number: number, hasUserlandProxy: boolean) {
    [this.#name, this.#number, this.hasUserlandProxy] = [name, number, hasUserlandProxy];
    this.address = addressOf(network, number);
    this.#gateway = addressOf(network, 1);
    this.#folder = siteFolder(network);
  }

  /** The seed's endpoint with the default ports. */
  get peer(): string {
    return `${this.address}:25000`;
  }

  async start(site: Site, moreImages: string | undefined): Promise<void> {
    this.host = await site.host(this.#name, this.#number);
    // The host does not see this machine's temporary folder.
    const dir = join(this.#folder, `${this.#name}.clone`);
    cpSync(this.project.dir, dir, { recursive: true });
    rmSync(this.project.dir, { recursive: true });
    Object.assign(this.project, { dir, host: this.host });
    await this.startEngine();
    await loadWarmImages((args, timeout) => this.host.run("docker", args, { timeout }));
    if (moreImages !== undefined) await this.docker("load", "--input", moreImages);
  }

  async startEngine(): Promise<void> {
    const config = { "userland-proxy": this.hasUserlandProxy };
    const answers = () => this.docker("version");
    await startDockerd(
      this.host,
      join(this.#folder, this.#name),
      config,
      answers,
      engineEnvironment,
    );
  }

  async stopEngine(): Promise<void> {
    const pid = (await this.host.run("cat", ["/run/docker.pid"])).trim();
    const script = `kill ${pid}; while [ -e /proc/${pid} ]; do sleep 0.1; done`;
    await this.host.run("sh", ["-c", script], { timeout: 120_000 });
  }

  /** Restarts the engine with or without its userland proxy. */
  async switchProxy(isOn: boolean): Promise<void> {
    await this.stopEngine();
    this.hasUserlandProxy = isOn;
    await this.startEngine();
  }

  /**
   * Kills all processes, unless `host.kill()` has, and starts the engine in new namespaces: with empty conntrack table, no firewall
   * rules and the kernel's default settings. The link is up afterwards.
   */
  async reboot({ addressDelay, configure }: Boot = {}): Promise<void> {
    await this.host.kill();
    await this.host.start();
    if (configure !== undefined) await this.shell(configure);
    if (addressDelay === undefined) {
      await this.startEngine();
      return;
    }
    // As before a VPN is up, packets for the cluster take a default route on which they are lost.
    await this.shell(`
      ip address flush dev eth0
      ip link set eth0 down
      ip link add uplink up type veth peer name provider
      ip link set provider up
      ip address add 192.0.2.2/24 dev uplink
      ip route add default via 192.0.2.1`);
    await this.startEngine();
    await pause(addressDelay);
    await this.shell(`
      ip address add ${this.address}/24 dev eth0
      ip link set eth0 up
      ip route replace default via ${this.#gateway}`);
  }

  /** Runs a script as root, up to its first error. */
  shell(script: string): Promise<string> {
    return this.host.run("sh", ["-ec", script], { timeout: 120_000 });
  }

  docker(...args: string[]): Promise<string> {
    return this.host.run("docker", args, { timeout: 300_000 });
  }

  /** Runs Serf's command line in a member, by its name without the stack's. */
  serf(member: string, ...args: string[]): Promise<string> {
    return this.docker("exec", `serf-${stack}-${member}`, "serf", ...args);
  }

  async members(member = "seed") {
    return parseMembers(await this.serf(member, "members", "-format=json"));
  }

  /** The logs of all members, including the host agent. */
  async logs(since: Date): Promise<string> {
    const script =
      'for name in $(docker ps --format {{.Names}}); do docker logs --since "$1" $name 2>&1; done';
    const ofContainers = await this.host.run("sh", ["-c", script, "sh", since.toISOString()], {
      timeout: 120_000,
    });
    const ofProcess = this.project.path(".serf/host", stack, "agent.log");
    return ofContainers + (existsSync(ofProcess) ? linesSince(ofProcess, since) : "");
  }

  /** Writes the stack's file, with `advertise`, and keeps its secrets. */
  configure(config: Config): void {
    const file = `Pulumi.${stack}.yaml`;
    const kept = this.#hasFile ? this.project.read(file) : "";
    const [salt = ""] = /^encryptionsalt: .*\n/m.exec(kept) ?? [];
    const [key = ""] = /^ {2}serf:gossipKey:\n.*\n/m.exec(kept) ?? [];
    const settings = { advertise: this.address, convergenceTimeout: 120, ...config };
    const given = Object.entries(settings).filter(([, value]) => (value as unknown) !== undefined);
    this.project.write(file, salt + configText(Object.fromEntries(given)) + key);
    this.#hasFile = true;
  }

  async setKey(key: string, name = stack): Promise<void> {
    await this.project.succeed("pulumi", "stack", "select", "--create", name);
    await this.project.succeed(
      "pulumi",
      "config",
      "set",
      "--stack",
      name,
      "--secret",
      "gossipKey",
      key,
    );
  }

  async deploy(config: Config): Promise<string> {
    this.configure(config);
    return await this.project.succeed("start");
  }
}

/** A host with a plain `serf agent`. */
class PlainAgent {
  readonly name = "laptop";
  readonly address: string;
  host!: SimulatedHost;
  readonly #binary: string;
  readonly #log: string;

  constructor(network: NetworkPlan, number: number) {
    this.address = addressOf(network, number);
    this.#binary = join(siteFolder(network), "serf");
    this.#log = `${this.#binary}.log`;
  }

  get peer(): string {
    return `${this.address}:7946`;
  }

  /**
   * @param source has the Serf binary in its seed.
   * @param config of Serf.
   */
  async start(source: Machine, config: object): Promise<void> {
    await source.docker("cp", `serf-${stack}-seed:/usr/local/libexec/serf`, this.#binary);
    const file = `${this.#binary}.json`;
    const handlers = ["query:load=echo idle"];
    writeFileSync(
      file,
      JSON.stringify({ node_name: this.name, event_handlers: handlers, ...config }),
    );
    await startService(this.host, {
      command: [this.#binary, "agent", `-config-file=${file}`, `-bind=${this.address}`],
      log: this.#log,
      answers: () => this.members(),
    });
  }

  async leave(): Promise<void> {
    await this.serf("leave");
    await eventually("The agent's exit", 30_000, () =>
      this.members().then(
        () => undefined,
        () => true,
      ),
    );
  }

  serf(...args: string[]): Promise<string> {
    return this.host.run(this.#binary, args, { timeout: 60_000 });
  }

  async members() {
    return parseMembers(await this.serf("members", "-format=json"));
  }

  logs(since: Date): string {
    return linesSince(this.#log, since);
  }
}

/** Serf's lines begin with the local time, in whole seconds. */
function linesSince(file: string, since: Date): string {
  const isNew = (line: string) => Date.parse(line.trim().slice(0, 19)) >= since.getTime();
  return readFileSync(file, "utf8").split("\n").filter(isNew).join("\n");
}

interface Bed<Name extends string> {
  /** The machines' names, and whether each engine uses Docker's userland proxy. Default: `a` does, and `b` only if it must. */
  readonly userlandProxy?: Readonly<Record<Name, boolean>>;
  /** Provides further images of this machine's engine that all engines get. */
  readonly moreImages?: () => Promise<string[]>;
}

/**
 * The machines, which exist during the tests of one file.
 *
 * @param number distinguishes the network from those of other files.
 */
export function machines<Name extends string = "a" | "b">(number: number, bed: Bed<Name> = {}) {
  const network = { name: `serf-peer${number}`, prefix: `10.213.${100 + number}` };
  const named = Object.entries<boolean>(bed.userlandProxy ?? { a: true, b: false }).map(
    ([name, hasProxy], index) => [name, new Machine(network, name, 2 + index, hasProxy)] as const,
  );
  const laptop = new PlainAgent(network, 2 + named.length);
  let site: Site | undefined;
  beforeAll(async () => {
    if (bed.userlandProxy === undefined && (await dockerVersion()) < 23)
      for (const [, machine] of named) machine.hasUserlandProxy = true;
    const images = (await bed.moreImages?.()) ?? [];
    const opened = (site = await Site.open(network));
    const archive = images.length > 0 ? join(siteFolder(network), "images.tar") : undefined;
    if (archive !== undefined) await docker(["save", "--output", archive, ...images], 300_000);
    await Promise.all(named.map(([, machine]) => machine.start(opened, archive)));
    laptop.host = await site.host(laptop.name, 2 + named.length);
  });
  afterAll(() => site?.close());
  return { ...(Object.fromEntries(named) as Record<Name, Machine>), laptop };
}

/** How many members have each status, by address. */
export function census(members: readonly { address: string; status: string }[]) {
  const groups = Map.groupBy(members, ({ address, status }) => `${address} ${status}`);
  return Object.fromEntries([...groups].map(([key, { length }]) => [key, length]));
}

/** The lines in which an agent suspects one of these members, or declares it failed. */
export function suspicions(log: string, members: readonly { name: string }[]): string[] {
  const isSuspicion = (line: string) => /Suspect |Marking |EventMemberFailed/.test(line);
  return log
    .split("\n")
    .filter((line) => isSuspicion(line) && members.some(({ name }) => line.includes(` ${name} `)));
}
