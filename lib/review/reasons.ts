/** Why a member or a service changes, in the names of the settings instead of those of the provider's inputs. */
import {
  engineLabel,
  filesLabel,
  scratchLabel,
  secretsRevisionLabel,
  specLabel,
  templatesLabel,
} from "../naming/labels.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import { defaultGroup } from "../settings/groups.ts";
import type { PreviewStep } from "./preview.ts";
import type { SettingChange } from "./settings.ts";

interface Cause {
  /** Inputs and labels of a container, inputs of the host agent or a service, or keys of a group's configuration. */
  readonly inputs: string;
  /** The settings that decide them; those of a group without `groups.NAME`. */
  readonly settings: string;
  /** A part of those settings that does not. Default: none. */
  readonly except?: string;
  /** The reason if no changed setting is known to be one. Default: the inputs say nothing by themselves. */
  readonly phrase?: string;
}

/** Images and files also change while their settings do not, so these phrases can stand beside other settings. */
const [newImage, otherFiles] = ["a new image", "other files"];

const advertised = "advertise advertisePorts";

const causes: readonly Cause[] = [
  {
    inputs: "create",
    settings: "joiners count hostAgent engines swarm balancer",
    phrase: "not deployed yet",
  },
  {
    inputs: "delete",
    settings: "joiners count hostAgent engines swarm balancer",
    phrase: "no longer declared",
  },
  { inputs: "replicas", settings: "joiners count balancer.count", phrase: "another count" },
  {
    inputs: "image",
    settings:
      "serfVersion builderImage runtimeImage handlerFolder registry workload.image workload.build balancer.image",
    phrase: newImage,
  },
  {
    inputs: "memory memorySwap cpuPeriod cpuQuota limits",
    settings: "limits workload.limits balancer.maxConnections",
    phrase: "other limits",
  },
  {
    inputs: "command entrypoints args profile",
    settings: `profile subnet hostAgentPort workload.command ${advertised}`,
    phrase: "other arguments",
  },
  {
    inputs: "envs rpcPort",
    settings:
      "rpcPort workload.environment workload.envFile workload.secretEnvironment workload.port workload.entrypoint " +
      "workload.joinFirst workload.check workload.checkCommand workload.minUptime workload.stopTimeout workload.after",
    phrase: "other environment variables",
  },
  { inputs: filesLabel, settings: "workload.files", phrase: otherFiles },
  { inputs: templatesLabel, settings: "workload.templates", phrase: "a changed template" },
  { inputs: scratchLabel, settings: "workload.detachedVolumes" },
  { inputs: "user", settings: "workload.user", phrase: "another user" },
  {
    inputs: `${secretsRevisionLabel} secrets`,
    settings:
      "secrets gossipKey keyRotation workload.secrets workload.secretEnvironment balancer.tls",
    phrase: "other secrets",
  },
  {
    inputs: "ports port endpointSpec",
    settings:
      `gossipPort hostAgentPort publishAddress metrics workload.port workload.ports workload.advertisePort ${advertised} ` +
      "balancer.port balancer.address balancer.stats balancer.count balancer.tls app.tcp",
    phrase: "other ports",
  },
  {
    inputs: "networksAdvanced networksAdvanceds networkMode address advertised",
    settings: `subnet engines publishAddress app.network ${advertised}`,
    phrase: "another network or address",
  },
  { inputs: "aliases", settings: "workload.image workload.build", phrase: "its group's DNS name" },
  {
    inputs: "volumes",
    settings: "engines workload.volumes balancer.tls.email",
    phrase: "other volumes",
  },
  { inputs: "unknownVolumes", settings: "engines workload.volumes" },
  { inputs: `${engineLabel} placement`, settings: "engines on", phrase: "another placement" },
  { inputs: specLabel, settings: "workload.containerOptions" },
  { inputs: `${specLabel} options`, settings: "agent", except: "agent.log_level" },
  { inputs: "stopTimeout", settings: "balancer.count" },
  { inputs: "agent", settings: "agent", phrase: "other options of the agent" },
  { inputs: "tags", settings: "tags app.port app.container", phrase: "other tags" },
  {
    inputs: "templates",
    settings: "workload.templates workload.startTimeout convergenceTimeout",
    phrase: "a changed template",
  },
  { inputs: "workloadPorts", settings: "workload.port", phrase: "the ports for templates" },
  { inputs: "eventHandlers", settings: "handlers", phrase: "other handlers" },
  { inputs: "events", settings: "events handlers", phrase: "if it has another payload" },
  { inputs: "edition", settings: "handlerFolder" },
  {
    inputs: "join joinPort isFirst peers",
    settings: `join peers subnet gossipPort hostAgentPort publishAddress ${advertised}`,
    phrase: "another join address",
  },
  { inputs: "timeout", settings: "convergenceTimeout" },
  {
    inputs: "configs",
    settings:
      "tags handlers events agent balancer app.port app.container app.check app.host app.redirect app.path app.stripPath " +
      "app.haproxy app.tcp app.internal",
  },
  { inputs: "healthcheck updateConfig", settings: "maxUnavailable events" },
  { inputs: "auth", settings: "registryUser registryPassword", phrase: "another registry login" },
];

/** The reason if nothing more exact is known, for example after a transform has changed an input. */
export const otherReason = "a new configuration";

/** What stands for the inputs of a resource that is created or deleted; undefined for any other. */
export function lifecycleInputs({ op }: PreviewStep): string[] | undefined {
  return op === "create" || op === "delete" ? [op] : undefined;
}

/**
 * @param inputs those that differ, or the {@link lifecycleInputs}.
 * @param group the member's: a group of joiners, `seed` or `host`.
 * @returns empty if no input is known.
 */
export function reasonsOf(
  inputs: readonly string[],
  group: string,
  changes: readonly SettingChange[],
): string[] {
  const changed = changes.map(partsOfPath).filter((path) => concerns(path, group));
  const found = causes
    .filter((cause) => cause.inputs.split(" ").some((input) => inputs.includes(input)))
    .map(({ settings, except, phrase }) => {
      const names = settings
        .split(" ")
        .flatMap((name) =>
          changed
            .filter(({ key }) => key !== except && `${key}.`.startsWith(`${name}.`))
            .map(({ prefix }) => prefix + name),
        );
      return { names, phrase };
    });
  const names = [...new Set(found.flatMap((cause) => cause.names))].sort();
  const phrases = found.flatMap((cause) => (cause.names.length === 0 && cause.phrase) || []);
  const isShown = (phrase: string) => names.length === 0 || [newImage, otherFiles].includes(phrase);
  return [...names, ...phrases.filter(isShown)];
}

/** Splits a path into, for example, `groups.web.` and `tags.zone`. The prefix is empty outside `groups`. */
function partsOfPath({ setting }: SettingChange) {
  const [prefix = ""] = /^groups\.[^.]+\./.exec(setting) ?? [];
  return { prefix, key: setting.slice(prefix.length) };
}

function concerns({ prefix, key }: ReturnType<typeof partsOfPath>, group: string): boolean {
  if (key === "joiners") return group === defaultGroup;
  if (key.startsWith("metrics")) return group === "seed";
  if (/^(hostAgent|rpcPort)/.test(key)) return group === "host";
  if (group === balancerGroup && /^(balancer|app)\./.test(key)) return true;
  return prefix === "" ? !key.startsWith("balancer.") : prefix === `groups.${group}.`;
}
