/** Plans the balancers, which join the cluster as one more group of members. */
import { createHash } from "node:crypto";
import type { AgentMount } from "../../cluster/containers/description.ts";
import type { Agents, MemberPlanInput } from "../../cluster/plan/agents.ts";
import type {
  DerivedImage,
  GroupExtension,
  MemberExtension,
  ServiceExtension,
} from "../../cluster/plan/extension.ts";
import type { Container } from "../../cluster/state/addresses.ts";
import type { RecordedState } from "../../cluster/state/recorded.ts";
import { type Engine, engineNamed, type Engines } from "../../docker/engine.ts";
import { groupLabel } from "../../naming/labels.ts";
import { imageName, joinerName, serviceName } from "../../naming/names.ts";
import {
  balancerImageType,
  containerType,
  labelIn,
  type RecordedResource,
} from "../../naming/resourceTypes.ts";
import { configFolder } from "../../serf/config.ts";
import { imageChoice, imageRef, programBuild } from "../../serf/image.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import { type Balancer, balancerLimits } from "../../settings/apps/balancer.ts";
import { appNetworks, balancedApps, balancerGroup } from "../../settings/apps/groups.ts";
import type { Settings } from "../../settings/types.ts";
import {
  balancerConfig,
  balancerConfigFile,
  certificateFolder,
  maxStopTimeout,
} from "../balancer/config.ts";
import { whyNotReady } from "../balancer/control.ts";
import { balancerPorts, keepTcpPorts, portProxyName } from "../balancer/ports.ts";
import { sharedHost } from "./services.ts";

export interface BalancerPlan {
  readonly settings: Balancer;
  /** The apps that the balancer knows. */
  readonly apps: readonly BalancedApp[];
  readonly image: DerivedImage;
  /** Changes with the balancer's program, and with the configuration that this version generates for it. */
  readonly revision: string;
  readonly group: GroupExtension;
}

export interface BalancerPlanInput extends Pick<MemberPlanInput, "names" | "fallbacks"> {
  readonly settings: Settings;
  readonly recorded: Pick<RecordedState, "resources">;
  /** The image that is used instead of the pinned HAProxy image; undefined if none is. */
  readonly haproxyFallback: string | undefined;
}

/** Undefined if the stack has no balancer. */
export function planBalancer(input: BalancerPlanInput): BalancerPlan | undefined {
  const { settings, names, recorded } = input;
  const { balancer, groups } = settings;
  if (balancer === undefined) return undefined;
  const image = planImage(input, balancer);
  const apps = keepTcpPorts(balancedApps(groups), recordedPorts(recorded.resources));
  const running = groups.filter(({ count }) => count > 0);
  const member = (index: number): MemberExtension => {
    const ports = balancerPorts(balancer, apps, index);
    return {
      container: {
        limits: balancerLimits(balancer),
        hasPrivateVolume: true,
        otherNetworks: appNetworks(running, names.network),
        ...(balancer.tls?.authority && { ownMounts: [certificateMount(names.prefix)] }),
        ports,
        ...(balancer.count !== undefined && { extraStopTime: maxStopTimeout }),
      },
      // A single balancer takes its ports back from the port proxies of several.
      displaces: ports.map(({ port }) =>
        portProxyName(serviceName(names.prefix, balancerGroup), port),
      ),
      ...(balancer.count !== undefined && { whyNotReady }),
    };
  };
  const service = settings.swarm === "services" && { service: planService(settings, balancer) };
  const generated = image.ref + balancerConfig(balancer, apps, settings.subnet);
  const revision = createHash("sha256").update(generated).digest("hex").slice(0, 12);
  const group = { image: image.ref, member, ...service };
  return { settings: balancer, apps, image, revision, group };
}

function planImage(input: BalancerPlanInput, balancer: Balancer): DerivedImage {
  const { settings, names, fallbacks, haproxyFallback } = input;
  const choice = imageChoice(settings, fallbacks);
  const haproxyImage = balancer.image ?? haproxyFallback;
  const source = programBuild("balancer", imageName(names.prefix, "balancer"), choice, {
    SERF_IMAGE: imageRef(names.prefix, choice),
    ...(haproxyImage !== undefined && { HAPROXY_IMAGE: haproxyImage }),
  });
  return {
    id: "balancer-image",
    type: balancerImageType,
    ref: source.image,
    source,
    outputs: { standIn: haproxyFallback },
  };
}

function planService({ groups, guests, subnet }: Settings, balancer: Balancer): ServiceExtension {
  const apps = balancedApps(groups).map((app) => {
    const { group, port, hosts = [] } = app;
    return { ...app, hosts: hosts.length > 0 ? hosts : [`${sharedHost(group)}:${port!}`], guests };
  });
  const config = balancerConfig(balancer, apps, subnet, configFolder);
  // A node refuses a task that may use more CPUs than it has.
  const limits = { ...balancerLimits(balancer), cpus: 1 };
  const ports = balancerPorts(balancer, apps);
  return {
    command: ["/usr/local/bin/balancer", "task"],
    limits,
    ports,
    configs: [{ id: "haproxy", file: balancerConfigFile, content: config }],
    inputs: { balancing: { config, limits, ports } },
  };
}

/** The balancer's container ports after the last `up`, by host port. */
function recordedPorts(resources: readonly RecordedResource[]): Map<number, number> {
  const ports = resources
    .filter(({ type }) => type === containerType)
    .flatMap(({ outputs = {} }): Container[] =>
      labelIn(outputs, groupLabel) === balancerGroup ? [outputs] : [],
    )
    .flatMap(({ ports = [] }) => ports);
  return new Map(ports.map(({ external, internal }) => [external, internal]));
}

/** The volume for ACME certificates. It is named like an app's volume, so that it survives a destroy. */
function certificateMount(prefix: string): AgentMount {
  const volume = `${joinerName(prefix, balancerGroup, 1)}-certificates`;
  return { volume, path: certificateFolder, isReadOnly: false };
}

/** The engine that has the balancer; the first if there is no balancer. */
export function balancerEngine(engines: Engines, { joiners }: Pick<Agents, "joiners">): Engine {
  const balancer = joiners.find(({ group }) => group === balancerGroup);
  return balancer === undefined ? engines[0] : engineNamed(engines, balancer.engine);
}
