import { randomBytes } from "node:crypto";
import { basename } from "node:path";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import {
  configFile,
  groupConfig,
  keyringPath,
  tokenPath,
  privateFolder,
} from "../../../../lib/serf/config.ts";
import { keyringFile } from "../../../../lib/serf/keyring.ts";
import { balancerConfig, balancerConfigFile } from "../../../../lib/apps/balancer/config.ts";
import {
  queryBalancer,
  type BalancedServer,
  balancerStatus,
} from "../../../../lib/apps/balancer/control.ts";
import { deliverConfig } from "../../../../lib/apps/balancer/deliver.ts";
import { balancerPorts } from "../../../../lib/apps/balancer/ports.ts";
import type { BalancedApp, BalancedInstance } from "../../../../lib/settings/apps/balancedApps.ts";
import { type Balancer, parseBalancer } from "../../../../lib/settings/apps/balancer.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import {
  withWriter,
  writeConfigFiles,
  writeConfigVolume,
} from "../../../../lib/cluster/containers/configVolume.ts";
import {
  type ContainerDescription,
  describeContainer,
  engineMounts,
  engineContainer,
} from "../../../../lib/cluster/containers/description.ts";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { docker } from "../../../support/docker.ts";
import { Agents } from "../../support/agents.ts";
import { buildProgram } from "../../support/baseImages.ts";

/** @throws Error when a balancer cannot have these settings. */
export function balancerWith(values: Readonly<Record<string, unknown>>): Balancer {
  return parseBalancer(values, (error) => {
    throw new Error(error);
  })!;
}

/** A balancer with members and apps on a network of their own, without Pulumi. */
export class Bed extends Agents {
  readonly balancer: string;
  readonly #volumes: { readonly config: string; readonly data: string };
  readonly #labels = labelsOf("serf", "e2e-balancer");
  readonly #token = randomBytes(16).toString("hex");
  readonly #keyring = keyringFile([randomBytes(32).toString("base64")]);

  /**
   * @param name the prefix of all names on the engine.
   * @param subnet the first three bytes of a /24.
   */
  constructor(name: string, subnet: string) {
    super(name, subnet);
    this.#volumes = { config: `${name}-config`, data: `${name}-data` };
    this.balancer = `${name}-balancer`;
  }

  /** The network in the form that the balancer is given. */
  get #cluster() {
    return { cidr: `${this.subnet}.0/24`, gateway: `${this.subnet}.1` };
  }

  get #place() {
    return { image: this.name, volumes: this.#volumes, labels: this.#labels };
  }

  get #image(): string {
    return `${this.name}-haproxy`;
  }

  /** Builds both images. The variable SERF_TEST_HAPROXY selects a HAProxy image other than setup's. */
  override async build(): Promise<void> {
    await super.build();
    const { env } = await toolchain(clientEngine(), { haproxy: true });
    const haproxy = process.env["SERF_TEST_HAPROXY"] ?? env["SERF_HAPROXY_IMAGE"];
    const args = {
      SERF_IMAGE: this.name,
      ...(haproxy !== undefined && { HAPROXY_IMAGE: haproxy }),
    };
    await buildProgram("balancer", this.#image, args);
  }

  /** Gives the running balancer another configuration, as a deployment does, and returns the way to undo that. */
  async configure(
    balancer: Balancer,
    apps: readonly BalancedApp[],
    certificate?: string,
  ): Promise<() => Promise<void>> {
    const instances = apps.flatMap((app) => app.instances ?? []);
    return await deliverConfig(clientEngine(), {
      checked: Object.fromEntries(instances.map(({ host, address }) => [host, address])),
      config: balancerConfig(balancer, apps, this.#cluster),
      certificate,
      containers: [this.balancer],
      image: this.name,
      volumes: this.#volumes,
      labels: this.#labels,
    });
  }

  async startBalancer(balancer: Balancer, apps: readonly BalancedApp[]): Promise<void> {
    const files = new Map([[balancerConfigFile, balancerConfig(balancer, apps, this.#cluster)]]);
    await withWriter(clientEngine(), { ...this.#place, hasPrivateVolume: true }, (writer) =>
      writeConfigFiles(clientEngine(), writer, files, privateFolder),
    );
    const ports = balancerPorts(balancer, apps);
    await this.startGuest(this.balancer, 2, { role: "balancer" }, this.#image, ports);
  }

  /** Starts a member whose app is found by its name. `host` is the last byte of its address. */
  async startMember(group: string, index: number, host: number): Promise<void> {
    const name = `${group}-${index}`;
    await this.startGuest(this.agentOf(group, index), host, { role: group, app: `${name}:8080` });
  }

  /** Starts an agent with any name and tags. */
  async startGuest(
    name: string,
    host: number,
    tags: Readonly<Record<string, string>>,
    image = this.name,
    ports: ContainerDescription["ports"] = [],
  ): Promise<void> {
    await this.#write([
      [configFile(name), groupConfig({ tags, join: [`${this.subnet}.2`] }, this.#token)],
      [basename(tokenPath), this.#token],
      [basename(keyringPath), this.#keyring],
    ]);
    const network = this.name;
    const address = `${this.subnet}.${host}`;
    const limits = { memory: 256, cpus: 2 };
    const volumes = this.#volumes;
    const place = { image, network, volumes, address };
    const described = describeContainer({ name, group: name, ...place, limits });
    const { HostConfig, ...container } = engineContainer(described, {});
    const bindings = ports.map(
      ({ internal, address: HostIp, port }) =>
        [`${internal}/tcp`, [{ HostIp, HostPort: String(port) }]] as const,
    );
    await clientEngine().client.request({
      method: "POST",
      path: `/containers/create?name=${name}`,
      body: {
        ...container,
        ExposedPorts: Object.fromEntries(ports.map(({ internal }) => [`${internal}/tcp`, {}])),
        HostConfig: {
          ...HostConfig,
          NetworkMode: network,
          Mounts: engineMounts(volumes, name === this.balancer),
          PortBindings: Object.fromEntries(bindings),
          RestartPolicy: { Name: "always" },
        },
        NetworkingConfig: {
          EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: address } } },
        },
      },
    });
    await docker(["start", name]);
  }

  async #write(files: readonly (readonly [string, string])[]): Promise<void> {
    await withWriter(clientEngine(), this.#place, (container) =>
      writeConfigVolume(clientEngine(), container, files),
    );
  }

  /** An instance as the cluster declares it, of a container that {@link startApp} has started. */
  async instance(instance: string, host: number): Promise<BalancedInstance> {
    const id = await docker(["inspect", "--format", "{{.Id}}", `${this.name}-${instance}`]);
    return { id: instance, host: id.slice(0, 12), address: this.address(host) };
  }

  /**
   * Starts an app: a web server that a shell script sets up.
   *
   * @param member the name by which it is found.
   * @param instance the end of its container's name.
   */
  async startApp(member: string, instance: string, host: number, script: string): Promise<string> {
    const container = `${this.name}-${instance}`;
    await docker([
      ...["run", "--detach", "--name", container, "--network", this.name],
      ...["--ip", `${this.subnet}.${host}`, "--network-alias", member],
      ...["--entrypoint", "sh", this.name, "-c", script],
    ]);
    return container;
  }

  /** The container of a member's agent. */
  agentOf(group: string, index: number): string {
    return `${this.name}-${group}-${index}`;
  }

  /** A member's status, as the balancer's agent sees it. */
  async statusOf(member: string): Promise<string | undefined> {
    const name = ["-name", member];
    const output = await docker([
      "exec",
      this.balancer,
      "serf",
      "members",
      "-format=json",
      ...name,
    ]);
    const { members } = JSON.parse(output) as { members: { status: string }[] | null };
    return members?.[0]?.status;
  }

  address(host: number): string {
    return `${this.subnet}.${host}`;
  }

  async servers(): Promise<readonly BalancedServer[]> {
    const { servers, failure } = await balancerStatus(clientEngine(), this.balancer);
    if (servers === undefined) throw new Error(failure);
    return servers;
  }

  /** Waits until a backend's servers get requests. `hosts` are the last bytes of their addresses. */
  async awaitServers(backend: string, hosts: readonly number[], timeout = 60): Promise<void> {
    const addresses = hosts.map((host) => this.address(host));
    await queryBalancer(
      clientEngine(),
      this.balancer,
      { command: "await", backend, addresses, timeout },
      70_000,
    );
  }

  drain(address: string): Promise<BalancedServer[]> {
    return queryBalancer(
      clientEngine(),
      this.balancer,
      { command: "drain", addresses: [address], timeout: 30 },
      40_000,
    );
  }

  /** Removes everything that the tests have created. */
  override async remove(): Promise<void> {
    await super.remove();
    await docker(["volume", "rm", "--force", ...Object.values(this.#volumes)]);
    const images = await docker(["image", "ls", "--quiet", this.#image]);
    if (images !== "") await docker(["image", "rm", this.#image]);
  }
}
