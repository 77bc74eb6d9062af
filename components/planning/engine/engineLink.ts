import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import { offlineEngine } from "../../../lib/cluster/preflight/offline.ts";
import type { RecordedState } from "../../../lib/cluster/state/recorded.ts";
import type { Engine } from "../../../lib/docker/engine.ts";
import { defaultHost, engineEnvironment, type EngineHost } from "../../../lib/docker/host.ts";
import type { Registry } from "../../../lib/docker/images/registry.ts";
import { hasProxy } from "../../../lib/system/proxies.mjs";
import { commandType } from "../../../lib/naming/resourceTypes.ts";
import type { ImageBuilder } from "../../../lib/serf/image.ts";
import type { ClusterSettings } from "../../../lib/settings/types.ts";
import type { Cluster } from "../../runtime/cluster.ts";
import { identify } from "../../runtime/resourceRecord.ts";
import { isUnitTest } from "../../runtime/runMode.ts";

export interface EngineLink {
  readonly parent?: pulumi.Resource;
  readonly providers: { readonly docker: docker.Provider };
  readonly transforms?: pulumi.ResourceTransform[];
}

/**
 * The address that Pulumi's provider has to be given. Undefined for the docker client's engine, unless the provider would
 * choose a different one: it reads the environment differently.
 */
export function explicitAddress({ address, variables }: Engine): EngineHost | undefined {
  if (Object.keys(variables).length > 0) return address;
  const { DOCKER_HOST, DOCKER_CERT_PATH, DOCKER_CONTEXT } = process.env;
  const providerDefaults = [
    DOCKER_HOST || defaultHost,
    DOCKER_CERT_PATH || "",
    DOCKER_CONTEXT || "",
  ];
  const { host, certPath } = address;
  return isDeepStrictEqual(providerDefaults, [host, certPath ?? "", ""])
    ? undefined
    : { host, certPath };
}

/**
 * Chooses what builds images for an engine; `declareImageBuild` explains why there are two builders. Behind
 * a proxy the docker client builds, because it passes the proxy settings on; as inputs of the provider's build they
 * would be stored in the state. Once the client has built an image it stays the builder, so that a proxy on only some
 * machines does not replace the image.
 *
 * @param recorded the previous builder, which is kept if the Docker engine is unreachable.
 * @param named the Docker engine, if the provider must be configured with it.
 */
function imageBuilder(
  engine: Engine,
  recorded: ImageBuilder | undefined,
  isReachable: boolean,
  named: EngineHost | undefined,
): ImageBuilder {
  if (recorded !== undefined && (recorded === "client" || !isReachable)) return recorded;
  const isNamed = named !== undefined || engine.source !== undefined || hasProxy(process.env);
  return isNamed ? "client" : "provider";
}

/**
 * Whether an offline preview can still give the provider the configured engine: for `ssh://` the provider does not
 * connect when it is configured. A plan saved by such a preview is valid for the real `up`.
 */
export function canNameEngineOffline({
  dockerHost,
  engines,
}: Pick<ClusterSettings, "dockerHost" | "engines">): boolean {
  const hosts = engines.length > 0 ? engines.map(({ host }) => host) : [dockerHost];
  return hosts.every((host) => host !== offlineEngine && (host?.startsWith("ssh:") ?? false));
}

/**
 * @param isOffline whether this is an offline preview, whose provider must not point to a real engine.
 * @param engines if there are several, their addresses are always in the configuration.
 * @param registry the registry from which the engine pulls images. Default: none.
 * @param engine its name, if the stack has several. Those do not use default providers, because a member that moves to
 *   another engine must be replaced.
 */
export function linkEngine(
  { resourcePrefix, options }: Cluster,
  chosen: EngineHost | undefined,
  isOffline: boolean,
  engines: ClusterSettings["engines"] = [],
  registry?: Registry,
  engine?: string,
): EngineLink {
  const named = isOffline ? { host: offlineEngine } : chosen;
  const args = { ...(named && providerArgs(named)), ...(registry && loginArgs(registry)) };
  // A name that begins with `default` makes Pulumi leave the provider out of a preview's changes.
  const name =
    engine === undefined ? `default-${resourcePrefix}engine` : `${resourcePrefix}engine-${engine}`;
  const provider = identify(new docker.Provider(name, args, options), { role: "provider", engine });
  const link = { ...options, providers: { docker: provider } };
  // How this machine reaches the engine is not part of the configuration.
  const isHidden = isOffline && engines.length === 0;
  const environment = chosen && engineEnvironment(chosen);
  if (environment === undefined && !isHidden) return link;
  const withEnvironment: pulumi.ResourceTransform = ({ type, props, opts }) => {
    if (type !== commandType) return undefined;
    type Variables = Readonly<Record<string, string>>;
    // The environment is an output if it contains a secret.
    const { environment: commandEnvironment } = props as {
      environment?: Variables | pulumi.Output<Variables>;
    };
    if (!isHidden) {
      const merge = (own: Variables | undefined) => ({ ...environment, ...own });
      const all = pulumi.Output.isInstance(commandEnvironment)
        ? commandEnvironment.apply(merge)
        : merge(commandEnvironment);
      return { props: { ...props, environment: all }, opts };
    }
    // Pulumi cannot restore a single variable where no environment is declared.
    const keys = Object.keys(engineEnvironment({ host: offlineEngine }));
    const ignoreChanges = commandEnvironment
      ? keys.map((key) => `environment.${key}`)
      : ["environment"];
    return {
      props,
      opts: { ...opts, ignoreChanges: [...(opts.ignoreChanges ?? []), ...ignoreChanges] },
    };
  };
  return { ...link, transforms: [...(options.transforms ?? []), withEnvironment] };
}

/** The provider would read omitted values from the environment, and prefer the context to the host. */
export function providerArgs({ host, certPath = "" }: EngineHost): docker.ProviderArgs {
  return { host, certPath, context: "" };
}

function loginArgs({ user: username, password, address }: Registry): docker.ProviderArgs {
  if (username === undefined) return {};
  return { registryAuth: [{ address, username, password: pulumi.secret(password!) }] };
}

/** How the cluster's resources reach its Docker engine (the first, if there are several). */
export interface EngineChoice {
  /** The options of all components with resources on the engine. */
  readonly link: EngineLink;
  /** Whether this is an offline preview, whose provider must not point to a real engine. */
  readonly isHidden: boolean;
  /** The engine that the provider is configured with; undefined if the provider finds it by itself. */
  readonly providerEngine: EngineHost | undefined;
  readonly builder: ImageBuilder;
}

/**
 * @returns also the cluster's own provider, whose ID is the state's identity, even if the program has given it another
 *   one.
 */
export function chooseEngine(
  cluster: Cluster,
  settings: ClusterSettings,
  recorded: RecordedState,
  {
    isReachable,
    registry,
  }: { readonly isReachable: boolean; readonly registry: Registry | undefined },
): { readonly choice: EngineChoice; readonly provider: docker.Provider } {
  const [first] = cluster.engines;
  const named = explicitAddress(first);
  const isHidden = !isReachable && !canNameEngineOffline(settings) && !isUnitTest();
  const link = linkEngine(cluster, named, isHidden, settings.engines, registry);
  // The program's provider may know more than the address, for example logins to registries.
  const inherited = isReachable || isUnitTest() ? cluster.provider : undefined;
  const choice = {
    link: inherited === undefined ? link : { ...link, providers: { docker: inherited } },
    isHidden,
    providerEngine: isHidden ? { host: offlineEngine } : named,
    builder: imageBuilder(first, recorded.builder, isReachable, named),
  };
  return { choice, provider: link.providers.docker };
}
