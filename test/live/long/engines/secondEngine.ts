/** A Docker engine that simulates a remote one: it is reached over SSH, and over TCP with TLS. */
import { existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { run } from "../../../../lib/system/run.ts";
import { installPackages, whyPackagesUnavailable } from "../../../../cli/setup/tools/debian.ts";
import { makeCertificates, makeSshKeys } from "./credentials.ts";
import { startDockerd } from "../../support/hosts/dockerd.ts";
import type { SimulatedHost } from "../../support/hosts/host.ts";
import type { NetworkPlan } from "../../support/hosts/network.ts";
import { startService } from "../../support/hosts/service.ts";
import { Site, siteFolder } from "../../support/hosts/site.ts";

/** A way to connect to the engine. */
export interface Way {
  /** For `DOCKER_HOST` or `docker --host`. */
  readonly host: string;
  /** Further environment variables for the docker client, and for programs that connect in the same way. */
  readonly env: Readonly<Record<string, string>>;
}

const number = 2;
const server = "/usr/sbin/sshd";

/**
 * A separate engine on a simulated host, with its own containers, images and networks. Needs root. Installs an SSH server
 * on Debian and Ubuntu if there is none.
 */
export class SecondEngine {
  /** Logs in as root, with a key that only the `ssh` on this environment's `PATH` uses. */
  readonly ssh: Way;
  /** The engine requires a client certificate. */
  readonly tls: Way & { readonly certPath: string };
  readonly #site: Site;
  readonly #host: SimulatedHost;
  readonly #folder: string;

  private constructor(site: Site, host: SimulatedHost, folder: string) {
    const { address } = host;
    this.#site = site;
    this.#host = host;
    this.#folder = folder;
    const path = [join(folder, "ssh", "bin"), process.env["PATH"]].join(delimiter);
    this.ssh = { host: `ssh://root@${address}:22`, env: { PATH: path } };
    const certPath = join(folder, "tls", "client");
    const env = { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certPath };
    this.tls = { host: `tcp://${address}:2376`, certPath, env };
  }

  /**
   * Starts the engine and its SSH server, and returns when both are ready.
   *
   * @param network one that no other test file uses. The host has its name.
   * @throws Error with the reason when that is not possible on this machine.
   */
  static async start(network: NetworkPlan): Promise<SecondEngine> {
    const site = await Site.open(network);
    try {
      const [folder, host] = [siteFolder(network), await site.host(network.name, number)];
      const engine = new SecondEngine(site, host, folder);
      await makeCertificates(join(folder, "tls"), host.address);
      await makeSshKeys(join(folder, "ssh"), host.address);
      await engine.#startEngine();
      await engine.#startServer();
      return engine;
    } catch (error) {
      await site.close();
      throw error;
    }
  }

  /**
   * Runs the docker client with this engine, over TLS.
   *
   * @param timeout milliseconds. Default: 10,000.
   */
  async docker(args: readonly string[], timeout?: number): Promise<string> {
    return await dockerBy(this.tls, args, timeout);
  }

  /** What the SSH server has logged. */
  get sshLog(): string {
    return readFileSync(join(this.#folder, "sshd.log"), "utf8");
  }

  /** Removes the engine and its host with everything on them. May be called again. */
  async stop(): Promise<void> {
    await this.#site.close();
  }

  async #startEngine(): Promise<void> {
    const certificate = (name: string) => join(this.#folder, "tls", "server", `${name}.pem`);
    const config = {
      hosts: ["unix:///var/run/docker.sock", this.tls.host],
      tlsverify: true,
      tlscacert: certificate("ca"),
      tlscert: certificate("cert"),
      tlskey: certificate("key"),
    };
    const answers = () => this.docker(["version"], 15_000);
    await startDockerd(this.#host, join(this.#folder, "docker"), config, answers);
  }

  async #startServer(): Promise<void> {
    const answers = () => dockerBy(this.ssh, ["version"], 15_000);
    await startSshServer(
      this.#host,
      join(this.#folder, "ssh"),
      join(this.#folder, "sshd.log"),
      answers,
    );
  }
}

/** @param folder has the files of `makeSshKeys`. */
export async function startSshServer(
  host: SimulatedHost,
  folder: string,
  log: string,
  answers: () => Promise<unknown>,
): Promise<void> {
  await provideServer();
  await host.run("mkdir", ["/run/sshd"]);
  const config = join(folder, "sshd_config");
  await startService(host, { command: [server, "-D", "-e", "-f", config], log, answers });
}

/**
 * Runs the docker client with an engine.
 *
 * @param timeout milliseconds. Default: 10,000.
 */
export function dockerBy(way: Way, args: readonly string[], timeout?: number): Promise<string> {
  const env = { ...process.env, ...way.env };
  return run("docker", ["--host", way.host, ...args], { env, timeout });
}

/** Debian starts an SSH server when it installs it, on all addresses of this machine. */
export async function provideServer(): Promise<void> {
  if (existsSync(server)) return;
  const skipReason = whyPackagesUnavailable();
  if (skipReason) throw new Error(`There is no ${server}, and installing it ${skipReason}.`);
  await installPackages("an SSH server", "openssh-server");
  const quietly = (file: string, ...args: string[]) =>
    run(file, args, { timeout: 30_000 }).catch(() => undefined);
  if (existsSync("/run/systemd/system")) {
    await quietly("systemctl", "disable", "--now", "ssh.socket", "ssh.service");
  } else {
    await quietly("service", "ssh", "stop");
  }
}
