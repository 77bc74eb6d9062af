/** What the Pulumi program tells a release. The state stores it, so a default is never written out. */
import type { Engine, Engines } from "../../docker/engine.ts";
import type { NamedEngine } from "../../docker/host.ts";
import { engineFrom, enginesFrom, type Stored } from "../../docker/storedEngines.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { BalancerTarget } from "../balancer/deliver.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import type { Labels } from "../../naming/labels.ts";
import type { SubnetPlan } from "../../docker/subnet.ts";
import type { App } from "../../settings/apps/app.ts";
import type { AppCheck, InstanceContainer } from "../instances.ts";
import type { ReleasedApp } from "./site.ts";
import { type StopRule } from "../stopFirst.ts";

export interface ReleaseInput {
  readonly labels: Labels;
  /** The engines that have containers of apps. */
  readonly engines: Engines;
  readonly apps: readonly AppRelease[];
  /** Default: the stack has no balancer. */
  readonly balancing?: Balancing | undefined;
  /**
   * The serial number of a release that Pulumi did not record. A change of it runs the release again. Default: none.
   */
  readonly unrecorded?: number | undefined;
  /** The apps of the stack's other releases, which wait for other workloads. Default: none. */
  readonly others?: readonly OtherApp[] | undefined;
  /** The groups with a workload. If one had an app, its instances run until their members take over. Default: none. */
  readonly workloads?: readonly string[] | undefined;
}

export interface OtherApp extends Pick<AppRelease, "group" | "stopFirst" | "sharedVolumes"> {
  /** The name of its declared image, which may not have a container yet. */
  readonly image: string;
}

/** The app of a group. What is not set has the default of its setting. */
export interface AppRelease
  extends ReleasedApp, Pick<App, "assets" | "startTimeout" | "stopTimeout"> {
  readonly stopFirst?: StopRule;
  readonly instances: readonly InstanceContainer[];
  /** The command that runs once before a new version starts, such as a database migration. Default: none. */
  readonly release?: ReleaseCommand | undefined;
  /** Default: a worker, which must only run. */
  readonly check?: AppCheck | undefined;
  readonly minUptime?: number | undefined;
  /** The group's other names. Default: none. */
  readonly aliases?: readonly string[] | undefined;
  /** The containers that hold the group's names, one for each on each engine. Default: the instances hold it themselves. */
  readonly proxies?: readonly ProxyContainer[] | undefined;
  /** Whether the cluster has pulled its image. Default: the engine had it before, or it was built. */
  readonly isPulled?: boolean | undefined;
  /** The names of the volumes that several containers may use at the same time. Default: none. */
  readonly sharedVolumes?: readonly string[] | undefined;
}

export interface ReleaseCommand extends Pick<InstanceContainer, "container" | "engine"> {
  /** Seconds until it must have exited. */
  readonly timeout: number;
}

/** The balancers and their routing configuration. */
export interface Balancing {
  readonly settings: Balancer;
  /** A change of it runs the release again, so that the balancers get the configuration of their own version. */
  readonly revision?: string;
  /** The subnet of the cluster's network. */
  readonly subnet: Pick<SubnetPlan, "cidr" | "gateway">;
  /** Without the instances of the apps that are released. */
  readonly apps: readonly BalancedApp[];
  /** The certificates and the private key in PEM, a secret. Default: there is no HTTPS. */
  readonly certificate?: string | undefined;
  readonly balancers: readonly BalancerTarget[];
}

export interface ProxyContainer extends Pick<InstanceContainer, "container" | "engine"> {
  /** Default: it holds the group's own name. */
  readonly alias?: string | undefined;
}

/** @param only as for {@link enginesFrom}. */
export function releaseInputFrom(stored: Stored<ReleaseInput>, only: Engine): ReleaseInput {
  const located = <T extends { readonly engine: NamedEngine | undefined }>(container: T) => ({
    ...container,
    engine: engineFrom(container.engine, only),
  });
  const { engines, apps, balancing } = stored;
  return {
    ...stored,
    engines: enginesFrom(engines, only),
    apps: apps.map((app) => ({
      ...app,
      instances: app.instances.map(located),
      release: app.release && located(app.release),
      proxies: app.proxies?.map(located),
    })),
    balancing: balancing && { ...balancing, balancers: balancing.balancers.map(located) },
  };
}
