import { defaultHost } from "../docker/host.ts";
import { prefixFor } from "../docker/subnet.ts";
import { assignment, byUsage, configCommand, setAdvice, unsetAdvice } from "../output/advice.ts";
import {
  dockerNamingPath,
  hasRandomPart,
  type NamingRule,
  namingRuleOf,
} from "../naming/autonaming.ts";
import { allowedStackNames, isStackName } from "../naming/names.ts";
import {
  containerType,
  secretType,
  serviceConfigType,
  serviceType,
} from "../naming/resourceTypes.ts";
import { gossipKeyError, missingGossipKeyError } from "../serf/keyring.ts";
import { hasInstances } from "./apps/app.ts";
import { balancedApps, balancerGroup } from "./apps/groups.ts";
import { wantedPorts } from "./apps/ports.ts";
import { appErrors } from "./apps/rules.ts";
import { maxJoiners, defaultGroup } from "./groups.ts";
import { secretSourceErrors } from "./localSources.ts";
import { metricsPorts } from "./metrics.ts";
import { afterErrors } from "./orderRules.ts";
import { filesErrors } from "./program/fileRules.ts";
import { reservedPathErrors } from "./program/memberPaths.ts";
import { tmpfsErrors } from "./program/tmpfs.ts";
import { programErrors } from "./program/program.ts";
import { publishedPorts } from "./program/publishedPorts.ts";
import { tagErrors } from "./readGroups.ts";
import { isMultiHost } from "./topologyRules.ts";
import type { DeploymentFacts, Settings } from "./types.ts";
import { claimErrors } from "./values/claims.ts";
import { quote } from "./values/reader.ts";

/** @param isLocal whether the engine is on this Linux host. */
export function contradictions(
  settings: Settings,
  facts: DeploymentFacts,
  isLocal: boolean,
): string[] {
  const { stack, isSecret = (key) => key === "gossipKey" } = facts;
  const { subnet, groups, hostAgent, hostAgentIn, rpcPort, gossipPort, gossipKey } = settings;
  const { dockerHost, dockerCertPath, publishAddress } = settings;
  const names = groups.map(({ name }) => name);
  const reserved = { [defaultGroup]: "joiners", [balancerGroup]: "balancer" };
  const joiners = groups.reduce((sum, { count }) => sum + count, 0);
  const hosts = hostAgent ? settings.engines.length : 0;
  return [
    gossipKey === undefined
      ? settings.requireGossipKey && missingGossipKeyError()
      : gossipKeyError(gossipKey, isSecret("gossipKey")),
    gossipKey !== undefined &&
      settings.keyRotation !== 0 &&
      `keyRotation is ${settings.keyRotation}, but gossipKey is set, and keyRotation replaces only ` +
        `generated keys; ${unsetAdvice("keyRotation")}`,
    ...["tags", "groups", "events"]
      .filter(isSecret)
      .map(
        (key) =>
          `${key} has an encrypted value, but it is in plain text in the state and on every member of the cluster; ` +
          "set it without --secret, or remove it",
      ),
    settings.tuneKernel &&
      !isLocal &&
      "tuneKernel is true, but the kernel can be tuned from here only if the engine is on this Linux host; " +
        setAdvice("tuneKernel", false),
    !isStackName(stack) &&
      `${byUsage("the stack's name", "the combined name of the stack and the cluster")} must consist of ${allowedStackNames}, but is ${quote(stack)}`,
    ...Object.entries(reserved)
      .filter(([name]) => names.indexOf(name) !== names.lastIndexOf(name))
      .map(
        ([name, setting]) =>
          `groups has the name "${name}", which is reserved for the group of the setting ${setting}; rename it`,
      ),
    joiners > maxJoiners
      ? `joiners and groups must have at most ${maxJoiners} joiners in total, but have ${joiners}`
      : joiners + hosts > subnet.capacity &&
        `${groups.length > 1 ? "joiners and groups have" : "joiners is"} ${joiners}, but subnet ${subnet.cidr} ` +
          `has room for ${subnet.capacity - hosts}; choose a subnet of /${prefixFor(joiners + hosts)} or larger`,
    ...tagErrors(settings.tags, groups),
    ...autonamingErrors(settings, facts.autonaming),
    settings.join === "gateway" &&
      !hostAgent &&
      "join is gateway, but hostAgent is false, and with gateway all members join the host agent; " +
        `${setAdvice("hostAgent", true)} or ${assignment("join", "ip")}`,
    hostAgent &&
      hostAgentIn === "process" &&
      !isLocal &&
      `hostAgentIn is process, but ${whyNoProcess(settings, facts)}; ${setAdvice("hostAgentIn", "auto")} or ` +
        assignment("hostAgent", false),
    dockerCertPath !== undefined &&
      !dockerHost?.startsWith("tcp://") &&
      `dockerCertPath is ${quote(dockerCertPath)}, but dockerHost is ${quote(dockerHost ?? "")}, and only ` +
        "a tcp:// engine uses TLS; set dockerHost, or remove dockerCertPath",
    hostAgent &&
      hostAgentIn === "container" &&
      rpcPort < 1024 &&
      `rpcPort is ${rpcPort}, but the host agent in a container cannot use ports below 1024; choose ` +
        `another, for example ${assignment("rpcPort", 7373)}`,
    hostAgent &&
      settings.advertise === undefined &&
      ["0.0.0.0", subnet.gateway].includes(publishAddress) &&
      gossipPort === settings.hostAgentPort &&
      `gossipPort and hostAgentPort are both ${gossipPort}, but publishAddress is ${publishAddress}, ` +
        `which includes the host agent at ${subnet.gateway}; ${otherPortAdvice("hostAgentPort", gossipPort)}`,
  ].filter((error) => typeof error === "string");
}

/** The rules for apps, workloads and the balancer. */
export function groupContradictions(settings: Settings, facts: DeploymentFacts): string[] {
  return [
    ...secretSourceErrors(settings, facts.secretFileIn),
    ...afterErrors(settings.groups),
    ...appErrors(settings, facts),
    ...portErrors(settings),
  ];
}

/** Errors for workloads that conflict with the rest of the configuration. */
export function workloadErrors(
  { groups, swarm, secrets }: Settings,
  facts: DeploymentFacts,
): string[] {
  return groups.flatMap(({ name, count, workload }) => {
    if (workload === undefined) return [];
    const setting = `groups.${name}.workload`;
    return [
      swarm === "services" &&
        `${setting} is set, but swarm is services, and Swarm would neither wait for a workload to start nor let its ` +
          "member leave first; list the nodes in engines instead, or use `app`",
      count > 1 &&
        workload.ports.length > 0 &&
        `${setting}.ports is set, but groups.${name}.count is ${count}, and only one container can publish a port of the ` +
          "host; set count to 1, or use `app`, whose ports lead to all instances",
      ...programErrors(setting, workload, secrets, facts),
      ...filesErrors(workload.files, facts, (files) => [
        ...reservedPathErrors(files),
        ...tmpfsErrors(workload, files),
      ]).map((error) => `${setting}.${error}`),
    ].filter((error) => error !== false);
  });
}

/** The host ports of the balancer, the metrics, the apps and the workloads. */
export function servicePorts(settings: Pick<Settings, "balancer" | "groups" | "metrics">) {
  const { balancer, groups } = settings;
  const balanced = balancer ? wantedPorts(balancer, balancedApps(groups)) : [];
  const tcp = balanced.map((wanted) => ({ ...wanted, protocol: "tcp" }));
  return [...tcp, ...metricsPorts(settings), ...publishedPorts(groups)];
}

function portErrors(settings: Settings): string[] {
  const { gossipPort, rpcPort, hostAgent } = settings;
  const ofAgents = [
    { setting: "gossipPort", protocol: "tcp", port: gossipPort },
    { setting: "gossipPort", protocol: "udp", port: gossipPort },
    ...(hostAgent ? [{ setting: "rpcPort", protocol: "tcp", port: rpcPort }] : []),
  ];
  // The agents use host ports only on a single engine.
  const ports = [...(isMultiHost(settings) ? [] : ofAgents), ...servicePorts(settings)];
  const claims = ports.map(({ setting, protocol, port }) => ({
    setting,
    wanted: `${protocol.toUpperCase()} port ${port}`,
  }));
  return claimErrors(claims, "choose another port for one of them");
}

/** A protected stack is meant to last, and nothing restarts a process. */
export function hostAgentWarnings(settings: Settings): string[] {
  const { protect, hostAgent, hostAgentIn } = settings;
  if (!protect || !hostAgent || hostAgentIn !== "process" || isMultiHost(settings)) return [];
  return [
    "The host agent is a process, so after a reboot it stays down until the next `up`. To have Docker restart it, " +
      `${setAdvice("hostAgentIn", "container")}.`,
  ];
}

/** Why the host agent cannot be a process, as a part of a sentence. */
function whyNoProcess({ dockerHost }: Settings, facts: DeploymentFacts): string {
  const { platform, engine, elsewhere } = facts;
  if (platform !== "linux")
    return `on ${platform} this machine cannot reach the containers' network`;
  const host = dockerHost ?? engine?.host ?? defaultHost;
  const where = elsewhere === undefined ? `is at ${host}` : `at ${host} ${elsewhere}`;
  return `the engine ${where}, where no process can be started from here`;
}

/** The advice that ends an error message about an unusable port. */
export function otherPortAdvice(setting: string, port: number): string {
  const other = port < 65535 ? port + 1 : port - 1;
  return `choose another, for example ${assignment(setting, other)}`;
}

/**
 * Rejects names without a random part for resources that must coexist with their replacement. Pulumi would delete such
 * a resource first, even if it has an explicit name:
 * https://github.com/pulumi/pulumi/blob/v3.276.0/pkg/resource/autonaming/strategy.go
 *
 * @param json the setting's value. Default: Pulumi's own names, which are random.
 */
function autonamingErrors({ swarm, groups }: Settings, json: string | undefined): string[] {
  const hasApps = groups.some(({ app }) => app && hasInstances(app));
  const containerTypes = hasApps ? [containerType] : [];
  const replacedTypes =
    swarm === "services" ? [serviceType, serviceConfigType, secretType] : containerTypes;
  return [...new Set(replacedTypes.flatMap((type) => namingError(namingRuleOf(type, json)) ?? []))];
}

function namingError(rule: NamingRule | undefined): string | undefined {
  if (rule === undefined || hasRandomPart(rule)) return undefined;
  const { path, mode, pattern } = rule;
  const value = mode ?? pattern!;
  const [key, suggestion] =
    mode === undefined ? ["pattern", `'${value}-\${hex(7)}'`] : ["mode", "default"];
  return (
    `pulumi:autonaming${path}.${key} is ${value}, but names must have a random part, since Pulumi would otherwise ` +
    "remove what runs before its successor does; run " +
    `\`${configCommand("set", `--path 'pulumi:autonaming${path || dockerNamingPath}.${key}' ${suggestion}`)}\`, which renames nothing that exists`
  );
}
