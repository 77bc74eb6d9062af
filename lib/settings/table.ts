/** All settings. `npm run generate` writes their descriptions into Pulumi.yaml and the documentation. */
import { isIPv4 } from "node:net";
import { allowedEngineHosts } from "../docker/host.ts";
import { allowedSubnets, planSubnet } from "../docker/subnet.ts";
import { gossipPort as agentPort } from "../serf/config.ts";
import { allowedGuests, isGuestName } from "../serf/guests.ts";
import { profiles } from "../serf/start.ts";
import { advertiseSettings, loopback } from "./advertise.ts";
import { agentSetting } from "./agent.ts";
import { auto, portPools, rangeOf, subnetPool } from "./allocate.ts";
import { balancerParts, parseBalancer } from "./apps/balancer.ts";
import { engineKeys, engineSettings, readEngines } from "./engines.ts";
import { readEvents } from "./events.ts";
import { maxJoiners } from "./groups.ts";
import { handlerForm, isInProject } from "./handlers.ts";
import { allContainers, replacesSeed } from "./values/effects.ts";
import { imageSettings } from "./image.ts";
import { ownershipSettings } from "./ownership.ts";
import { limits, limitSettings } from "./limits.ts";
import { metricsSetting } from "./metrics.ts";
import { swarmSettings } from "./swarm.ts";
import { groupSettings, readGroups } from "./readGroups.ts";
import { readSecrets } from "./secrets.ts";
import { readTags } from "./tags.ts";
import {
  flag,
  inputMap,
  integer,
  json,
  oneOf,
  optionalText,
  readAll,
  text,
  wholeNumber,
} from "./values/kinds.ts";
import { type Form, matching } from "./values/reader.ts";
import type { MaxUnavailable } from "./maxUnavailable.ts";

const reloaded = "running agents reload it";
const rotates = "the key is rotated without a restart";
const hostAgentOnly = "the host agent is restarted";
const movesToAnotherEngine =
  "destroy the stack first, unless the engine is the same, or manages the same Swarm";

/** Adds `auto` to the allowed values, and makes it the default. */
function orAuto<T>(
  { argument = "string", allowed, parse }: Form<T> & { argument?: string },
  meaning: string,
) {
  return {
    argument: argument === "string" ? argument : `${argument} | "${auto}"`,
    default: auto,
    allowed: `${allowed}, or ${auto} for ${meaning}`,
    parse: (received: string): T | typeof auto | undefined =>
      received === auto ? auto : parse(received),
  };
}

export const table = {
  extends: optionalText({
    description:
      "A file with settings that several stacks share, into which the stack's own are merged",
    meaning: "none",
    allowed: "the path of a file in the form of a stack's, for example ./common.yaml",
    parse: (received) => received,
    change: "whatever the merged settings change",
    sharing: "printOnly",
  }),
  joiners: optionalText({
    ...wholeNumber(0, maxJoiners),
    description: "The number of joiners, in addition to those in groups",
    meaning: "3, or 0 if there are groups",
    change: "joiners are added or removed; other members are not affected",
    sharing: "printAndCopy",
  }),
  groups: json("object", {
    argument: "Readonly<Record<string, SerfGroupArgs>>",
    description: "Named groups of joiners",
    allowed:
      "a map from names to count, tags, handlers, agent, workload, app, on, serfVersion, builderImage and runtimeImage",
    change: "a new count adds or removes joiners, and the first group removes the default ones",
    read: readGroups,
    sharing: "printAndCopy",
    each: { sharing: "printAndCopy", parts: groupSettings },
  }),
  join: oneOf(["ip", "dns", "gateway"], {
    description:
      "Whether members join through the seed's address (ip), the seed's name (dns) or the host agent (gateway)",
    change: reloaded,
    sharing: "printAndCopy",
  }),
  subnet: text({
    description: "The IPv4 subnet of the cluster's network",
    ...orAuto({ allowed: allowedSubnets, parse: planSubnet }, `a free one in ${subnetPool}`),
    change:
      "the network and all members are replaced; the change is rejected if maxUnavailable is a number, and with Swarm services",
    sharing: "printOnly",
  }),
  gossipPort: text({
    description: "The host port (TCP and UDP) on which the seed's gossip port is published",
    ...orAuto(
      wholeNumber(1, 65535),
      `a free one from ${rangeOf(portPools.gossipPort)}, or with advertise the first of advertisePorts`,
    ),
    change: replacesSeed,
    sharing: "printOnly",
  }),
  publishAddress: text({
    description: "The host address on which the gossip port is published",
    default: loopback,
    meaning: `${loopback}, or the address in advertise`,
    allowed: "an IPv4 address of the host",
    parse: (received) => (isIPv4(received) ? received : undefined),
    change: `${replacesSeed}; with advertise, all members are`,
    sharing: "printOnly",
  }),
  ...advertiseSettings,
  hostAgent: flag(true, {
    description: "Whether the Docker host runs an agent that joins the cluster",
    change: "the host agent joins or leaves the cluster",
    sharing: "printAndCopy",
  }),
  hostAgentIn: oneOf(["auto", "process", "container"], {
    description: "Where the host agent runs",
    meaning:
      "a process if the engine is on this Linux host, else a container; also a container in a new stack with advertise, or on a self-hosted GitHub runner",
    change: hostAgentOnly,
    sharing: "printOnly",
  }),
  hostAgentPort: integer([1024, 65535], {
    description:
      "The host agent's gossip port (TCP and UDP), on the bridge gateway or the advertised address",
    default: String(agentPort),
    meaning: `${agentPort}, or with advertise the second of advertisePorts`,
    change: hostAgentOnly,
    sharing: "printAndCopy",
  }),
  rpcPort: text({
    description: "The host agent's RPC port on the loopback interface",
    ...orAuto(wholeNumber(1, 65535), `a free one from ${rangeOf(portPools.rpcPort)}`),
    change: hostAgentOnly,
    sharing: "printOnly",
  }),
  dockerHost: optionalText({
    ...engineSettings.host,
    meaning: "the docker client's engine",
    allowed: allowedEngineHosts,
    change: movesToAnotherEngine,
  }),
  dockerCertPath: optionalText({ ...engineSettings.certPath, change: movesToAnotherEngine }),
  engines: json("array", {
    argument: "readonly SerfEngineArgs[]",
    description:
      "The Docker engines that run the members as containers (all in one Swarm; the first must be a manager)",
    allowed: `a list of maps with ${engineKeys}`,
    change:
      "joiners move to other engines if their engine is removed or loses a label that their group requires",
    read: readEngines,
    sharing: "printOnly",
    each: { sharing: "printOnly", parts: engineSettings },
  }),
  limits: limits(readAll, {
    description: "The resource limits of each agent's container",
    meaning: `${limitSettings.memory.default} MiB, ${limitSettings.cpus.default} CPU`,
    change: allContainers,
    sharing: "printAndCopy",
  }),
  profile: oneOf(profiles, {
    description:
      "Serf's timing profile, which sets how often agents probe and how long they wait for each other",
    change: "the agent containers are replaced and the host agent is restarted; apps keep running",
    sharing: "printAndCopy",
  }),
  agent: agentSetting,
  convergenceTimeout: integer([1, 3600], {
    description: "Seconds to wait for the cluster to converge",
    default: "60",
    sharing: "printAndCopy",
  }),
  maxUnavailable: text({
    description: "The maximum number of members that can be unavailable during an update",
    default: "auto",
    argument: 'number | "auto" | "all"',
    allowed: `a whole number from 1 to ${maxJoiners}, all, or auto for one member and then a quarter at a time, in each group with a workload or a declared event`,
    parse: (received): MaxUnavailable | undefined =>
      received === "auto" || received === "all"
        ? received
        : wholeNumber(1, maxJoiners).parse(received),
    sharing: "printAndCopy",
  }),
  tags: json("object", {
    argument: inputMap,
    description: "Tags to set on every member, in addition to the role tag",
    allowed: "a map from names to strings, at most 512 bytes in total",
    change: reloaded,
    read: readTags,
    sharing: "printAndCopy",
  }),
  handlers: json("object", {
    argument: "Readonly<Record<string, string | boolean | SerfHandlerArgs>>",
    description: "Event handlers, in addition to the built-in load handler",
    allowed: "a map from scripts to the events that they handle",
    change: reloaded,
    // The allowed values depend on which scripts exist; see settings.ts.
    read: (reader, key) =>
      reader.textOf(key) === undefined ? {} : reader.within(key, handlerForm).values,
    sharing: "printAndCopy",
  }),
  handlerFolder: optionalText({
    description: "The directory that contains your own handler scripts",
    meaning: "none; only the scripts in docker/handlers are available",
    allowed: "a relative path inside the project, for example ./handlers",
    parse: (received) => (isInProject(received) ? received : undefined),
    change: "running members get new and changed scripts; Swarm services are replaced",
    sharing: "printAndCopy",
  }),
  events: json("array", {
    argument: "readonly SerfEventArgs[]",
    description: "Events that each member runs, in order, before it counts as up",
    change: "changed events roll out",
    allowed: "a list of maps with name, payload, canary and coalesce",
    read: readEvents,
    sharing: "printAndCopy",
  }),
  guests: json("array", {
    argument: "readonly string[]",
    description:
      "The names of agents that you run yourself, which may join the cluster but which deployments do not wait for",
    allowed: allowedGuests,
    read: (reader, key) =>
      reader.readList(key).flatMap((name, index) => {
        if (isGuestName(name)) return [name];
        reader.report(
          `${key}[${index}] must be a name with a letter or a digit, but is ${JSON.stringify(name)}`,
        );
        return [];
      }),
    sharing: "printOnly",
  }),
  metrics: metricsSetting,
  balancer: json("object", {
    description: "The HAProxy load balancer, which routes requests to the groups' apps",
    argument: "SerfBalancerArgs",
    meaning: "none",
    allowed: "a map with port, address, tls and the other balancer settings",
    change: "the balancer is added or removed",
    read: (reader, key) => parseBalancer(reader.readMap(key), reader.report),
    sharing: "printAndCopy",
    parts: balancerParts,
  }),
  gossipKey: optionalText({
    argument: "pulumi.Input<string>",
    description: "The gossip encryption key (a secret)",
    meaning: "generated with the stack",
    allowed: "base64 of 16, 24 or 32 bytes",
    // Validated in rules.ts, by messages that never contain the key.
    parse: (received) => received,
    change: rotates,
    sharing: "never",
  }),
  keyRotation: integer([0, 1_000_000], {
    description: "A counter that generates a new gossip key whenever you change it",
    default: "0",
    change: rotates,
    sharing: "printAndCopy",
  }),
  ...swarmSettings,
  secrets: json("object", {
    argument: "Readonly<Record<string, pulumi.Input<string>>>",
    description: "Named secrets, which are stored encrypted and provided to apps and workloads",
    allowed: "a map from names to strings, each set with --secret",
    change:
      "apps that use the changed secrets are redeployed, and members whose workload uses them are replaced",
    read: readSecrets,
    sharing: "never",
  }),
  requireGossipKey: flag(false, {
    description: "Whether to require an explicit gossipKey instead of generating one",
    sharing: "printOnly",
  }),
  protect: flag(false, {
    description: "Whether to protect the stack from being destroyed",
    sharing: "printOnly",
  }),
  retainData: flag(false, {
    description:
      "Whether a destroy keeps the agents' data volume, and `stop --volumes` keeps all volumes",
    sharing: "printOnly",
  }),
  ...ownershipSettings,
  deployOn: oneOf(["merge", "approval"], {
    description:
      "Whether the GitHub workflows deploy the stack after each merge, or wait until a person approves its plan",
    sharing: "printOnly",
  }),
  importedFrom: optionalText({
    description:
      "The Compose project that the stack replaces. `up` and `status` warn while its containers run or can start again",
    meaning: "none",
    allowed: "a Compose project's name, of lower-case letters, digits, dashes and underscores",
    parse: matching(/^[a-z0-9][a-z0-9_-]*$/),
    sharing: "printOnly",
  }),
  tuneKernel: flag(false, {
    description:
      "Whether to allow enlarging the kernel's neighbour table to the size that the agents need",
    sharing: "printOnly",
  }),
  ...imageSettings,
};
