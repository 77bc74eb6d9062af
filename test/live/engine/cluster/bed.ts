/**
 * A cluster on real containers, without Pulumi. The product's own code plans the members, writes their files, starts the
 * host agent and waits for convergence. The bed only creates what is missing, and never replaces or removes a member.
 */
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { toolchain } from "../../../../cli/setup/toolchain.ts";
import { containerArgs, containerLabels } from "../../../../lib/cluster/containers/args.ts";
import {
  agentVolumeOf,
  describeContainer,
} from "../../../../lib/cluster/containers/description.ts";
import { withMode } from "../../../../lib/cluster/files/uploads.ts";
import {
  type HostAgentInput,
  startHostAgent,
} from "../../../../lib/cluster/hostAgent/hostAgent.ts";
import { updateConfigurations } from "../../../../lib/cluster/configuration/configurations.ts";
import { readyTimeouts } from "../../../../lib/cluster/containers/readiness.ts";
import { waitForCluster } from "../../../../lib/cluster/membership/convergence.ts";
import { closeViews, hostView, membersSeenBy } from "../../../../lib/cluster/membership/views.ts";
import { observeCluster } from "../../../../lib/cluster/observe/observe.ts";
import {
  type Agents,
  planAgents,
  type PlannedMember,
} from "../../../../lib/cluster/plan/agents.ts";
import { buildMemberImage } from "../../../../lib/cluster/workloads/build.ts";
import { planWorkloadImage, type WorkloadImage } from "../../../../lib/cluster/workloads/image.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { findImage } from "../../../../lib/docker/images/pull.ts";
import { listContainers, listNetworks, readInventories } from "../../../../lib/docker/inventory.ts";
import { createVolume } from "../../../../lib/docker/requests.ts";
import { readText } from "../../../../lib/system/localFiles.ts";
import { mapParallel } from "../../../../lib/system/run.ts";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { namesOf } from "../../../../lib/naming/names.ts";
import { withJoinAddress } from "../../../../lib/serf/config.ts";
import {
  buildContext,
  type FallbackImages,
  imageChoice,
  serfBuild,
} from "../../../../lib/serf/image.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import { findHandlers } from "../../../../lib/settings/handlers.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import type { Settings } from "../../../../lib/settings/types.ts";
import { type Config, removeRemains } from "../../support/project.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { createContainer } from "../containers.ts";

export class ClusterBed {
  readonly engine = clientEngine();
  readonly stack: string;
  readonly names;
  readonly labels;
  readonly #rpcToken = newKey();
  #config: Config;
  #fallbacks: FallbackImages = {};

  /**
   * The cluster exists during the tests of one file.
   *
   * @param config a stack's settings, with a subnet and ports. A workload needs an `image` that the engine has.
   */
  constructor(stack: string, config: Config, { isUp = true } = {}) {
    this.stack = stack;
    this.labels = labelsOf("serf", stack);
    const names = namesOf("serf", stack);
    this.names = { ...names, hostAgentDir: join(temporaryFolder(), names.hostAgentDir) };
    this.#config = { gossipKey: newKey(), ...config };
    beforeAll(async () => {
      const { env } = await toolchain(this.engine);
      this.#fallbacks = {
        builderImage: env["SERF_BUILDER_IMAGE"],
        runtimeImage: env["SERF_RUNTIME_IMAGE"],
      };
      await removeRemains(stack);
      if (isUp) await this.up();
    });
    afterAll(async () => {
      await closeViews();
      await removeRemains(stack);
    });
  }

  /** The name of a member such as `joiner-1`. */
  named(member: string): string {
    return `${this.names.prefix}-${member}`;
  }

  /** Changes settings, creates the missing members, and waits until the cluster has formed. */
  async up(changes: Config = {}): Promise<void> {
    const { engine, labels, names } = this;
    const { settings, agents } = await this.configure(changes);
    const present = (await listContainers(engine, labels)).map(({ name }) => name);
    const members = [agents.seed, ...agents.joiners, ...(agents.isHostProcess ? [] : agents.hosts)];
    const missing = members.filter(({ name }) => !present.includes(name));
    const startHost = () =>
      settings.hostAgent && agents.isHostProcess && startHostAgent(engine, this.hostAgent);
    if (agents.isHostFirst) await startHost();
    await mapParallel(missing, 4, (member) => this.#create(member));
    if (!agents.isHostFirst) await startHost();
    const { expected, views } = agents;
    const { profile, convergenceTimeout: timeout } = settings;
    const place = { network: names.network, engines: [engine], labels } as const;
    // An open view is a process in its container.
    const input = { ...place, expected, views, profile, timeout };
    await waitForCluster({ ...input, readyTimeouts: readyTimeouts(settings) }).finally(closeViews);
  }

  /** Changes settings, and writes the agents' files, which rotates the key if it differs. */
  async configure(changes: Config): Promise<Plan> {
    this.#config = { ...this.#config, ...changes };
    const { engine, labels, names } = this;
    const plan = this.plan();
    const { settings, agents } = plan;
    await this.#provideBase(plan);
    const { seed, gateway, endpoint, joinerGroups, hostGroup, seedConfig } = agents;
    const address = { ip: seed.address, dns: seed.name, gateway }[settings.join];
    const parts = [
      { part: "members", groupConfigs: [seedConfig], roster: agents.roster },
      {
        part: "joiners",
        groupConfigs: joinerGroups.map((group) => withJoinAddress(group, address)),
      },
      ...(hostGroup
        ? [{ part: "hosts", groupConfigs: [withJoinAddress(hostGroup, endpoint)] } as const]
        : []),
    ] as const;
    const place = { image: seed.container.image, volumes: names.volumes, labels, generation: "1" };
    const secrets = { gossipKey: settings.gossipKey!, rpcToken: this.#rpcToken };
    for (const part of parts) await updateConfigurations(engine, { ...place, ...part }, secrets);
    return plan;
  }

  /** The host agent, which is a process. */
  get hostAgent(): HostAgentInput {
    const { settings, agents } = this.plan();
    const { name, address, tags } = agents.hosts[0]!;
    const { isHostFirst: isFirst, gateway, endpoint, seed } = agents;
    const { hostAgentPort: port, rpcPort, profile, convergenceTimeout: timeout } = settings;
    return {
      name,
      address,
      port,
      rpcPort,
      profile,
      tags,
      timeout,
      isFirst,
      join: isFirst ? gateway : endpoint,
      dir: this.names.hostAgentDir,
      image: seed.container.image,
      labels: this.labels,
      generation: "1",
      gossipKey: settings.gossipKey!,
      rpcToken: this.#rpcToken,
    };
  }

  membersOnHost(): Promise<Member[]> {
    return membersSeenBy(this.#hostView());
  }

  /** The containers that an `up` would recreate because of their agents. */
  async drifted(): Promise<string[]> {
    return [...(await this.observe()).drifted!.keys()];
  }

  async observe(): ReturnType<typeof observeCluster> {
    const owner = { labels: this.labels, recorded: new Set<string>() };
    const inventory = await readInventories([this.engine], owner);
    const containers = await listContainers(this.engine, this.labels);
    const known = { host: this.#hostView(), expectedFor: () => undefined };
    return await observeCluster({ ...inventory, containers }, known);
  }

  #hostView() {
    return hostView(this.names, this.plan().settings.rpcPort);
  }

  plan(): Plan {
    const { stack, names, engine } = this;
    const fallbacks = this.#fallbacks;
    const values = Object.fromEntries(
      Object.entries(this.#config).map(([key, value]) => [
        key,
        typeof value === "string" ? value : JSON.stringify(value),
      ]),
    );
    const { files } = findHandlers(join(buildContext, "handlers"), values["handlerFolder"]);
    const settings = parseSettings(values, {
      stack,
      platform: "linux",
      handlerFiles: files,
      readText,
    });
    const withWorkload = settings.groups.filter(({ workload }) => workload !== undefined);
    const workloadImages = new Map(
      withWorkload.map((group) => {
        const pull = { image: group.workload!.image!, setting: group.name };
        const base = { kind: "pulled", pull, login: undefined, tag: { triggers: [] } } as const;
        return [group.name, planWorkloadImage({ names, fallbacks, settings }, group, base)];
      }),
    );
    const extension = { groups: new Map(), images: [], networks: [], containerNames: [] };
    const agents = planAgents(
      { settings, engines: [engine], names, nameOf: String, fallbacks, extension, workloadImages },
      { addresses: new Map(), engines: new Map() },
    );
    return { settings, agents, workloadImages };
  }

  /** Provides the images, the volumes and the network. */
  async #provideBase({ settings, agents, workloadImages }: Plan): Promise<void> {
    const { engine, labels, names } = this;
    const serf = serfBuild(names.prefix, imageChoice(settings, this.#fallbacks));
    for (const source of [serf, ...[...workloadImages.values()].map(({ source }) => source)]) {
      if (!(await findImage(engine, source.image)))
        await buildMemberImage(engine, { ...source, labels });
    }
    const { seed, joiners } = agents;
    const dataVolumes = [seed, ...joiners].map(({ container }) => agentVolumeOf(container));
    for (const volume of new Set([names.volumes.config, ...dataVolumes]))
      await createVolume(engine, volume, labels);
    if ((await listNetworks(engine)).some(({ name }) => name === names.network)) return;
    const { cidr: Subnet, gateway: Gateway, dynamicRange: IPRange } = settings.subnet;
    const IPAM = { Config: [{ Subnet, Gateway, IPRange }] };
    const body = { Name: names.network, Labels: labels, IPAM };
    await engine.client.request({
      method: "POST",
      path: "/networks/create",
      body,
      timeout: 60_000,
    });
  }

  async #create({ name, group, container }: PlannedMember): Promise<void> {
    const description = describeContainer(container);
    const marks = {
      role: group === "seed" || group === "host" ? group : "joiner",
      group,
      generation: "1",
    } as const;
    const labels = containerLabels(this.labels, description, marks);
    const inputs = containerArgs(name, description, labels);
    const uploads = (container.workload?.uploads ?? []).map(withMode);
    await createContainer({
      ...inputs,
      uploads: uploads.map(({ path, content, mode }) => ({
        file: path,
        contentBase64: content,
        mode,
      })),
      networksAdvanced: inputs.networksAdvanced ?? [{ name: "host" }],
    });
  }
}

interface Plan {
  readonly settings: Settings;
  readonly agents: Agents;
  readonly workloadImages: ReadonlyMap<string, WorkloadImage>;
}
