/** All settings. `npm run generate` writes their descriptions into Pulumi.yaml and the documentation. */
import { allowedEngineHosts } from "../docker/host.ts";
import { allowedSubnets, isAddress, planSubnet } from "../docker/subnet.ts";
import { allowedGuests, gossipPort as agentPort, isGuestName, profiles } from "../serf/config.ts";
import { auto, portPools, rangeOf, subnetPool } from "./allocate.ts";
import { parseBalancer } from "./apps/balancer.ts";
import { engineKeys, engineSettings, readEngines } from "./engines.ts";
import { readEvents } from "./events.ts";
import { maxJoiners } from "./groups.ts";
import { handlerForm, isInProject } from "./handlers.ts";
import {
  allContainers,
  imageSettings,
  ownershipSettings,
  limits,
  limitSettings,
  swarmSettings,
} from "./parts.ts";
import { readGroups } from "./readGroups.ts";
import { readSecrets } from "./strings.ts";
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
import type { Form } from "./values/reader.ts";

const reloaded = "running agents reload it; nothing is restarted";
const rotates = "the key rotates; nothing is restarted";
const added = "joiners are added or removed; no other member is touched";
const hostAgentOnly = "the host's agent is restarted";
const seedOnly = "the seed's container is replaced";
const movesToAnotherEngine =
  "the stack moves to another engine: destroy it first, unless it is another manager of its Swarm";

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
  joiners: optionalText({
    ...wholeNumber(0, maxJoiners),
    description: "How many joiners the cluster has, in addition to those in groups",
    meaning: "3, or 0 if there are groups",
    change: added,
  }),
  groups: json("object", {
    argument: "Readonly<Record<string, SerfGroupArgs>>",
    description: "Groups of joiners by name",
    allowed: "a map from names to count, tags, app, on, serfVersion, builderImage and runtimeImage",
    change: added,
    read: readGroups,
  }),
  join: oneOf(["ip", "dns", "gateway"], {
    description:
      "Whether members join the seed by its address (ip) or name (dns), or the host's agent (gateway)",
    change: reloaded,
  }),
  subnet: text({
    description: "The IPv4 subnet of the cluster's network",
    ...orAuto({ allowed: allowedSubnets, parse: planSubnet }, `a free one in ${subnetPool}`),
    change: "the network and all members are replaced; refused if maxUnavailable is a number",
  }),
  gossipPort: text({
    description: "The host's port, TCP and UDP, at which the seed's gossip port is published",
    ...orAuto(wholeNumber(1, 65535), `a free one from ${rangeOf(portPools.gossipPort)}`),
    change: seedOnly,
  }),
  publishAddress: text({
    description: "The host's address on which the gossip port is published",
    default: "127.0.0.1",
    allowed: "an IPv4 address of the host",
    parse: (received) => (isAddress(received) ? received : undefined),
    change: seedOnly,
  }),
  hostAgent: flag(true, {
    description: "Whether the engine's host runs an agent that joins the cluster",
    change: "the host's agent joins or leaves",
  }),
  hostAgentIn: oneOf(["auto", "process", "container"], {
    description: "Where the host's agent runs",
    meaning: "a process if the engine is on this Linux host, else a container",
    change: hostAgentOnly,
  }),
  hostAgentPort: integer([1024, 65535], {
    description: "The gossip port, TCP and UDP, of the host's agent on the bridge's gateway",
    default: String(agentPort),
    change: hostAgentOnly,
  }),
  rpcPort: text({
    description: "The loopback port of the RPC of the host's agent",
    ...orAuto(wholeNumber(1, 65535), `a free one from ${rangeOf(portPools.rpcPort)}`),
    change: hostAgentOnly,
  }),
  dockerHost: optionalText({
    ...engineSettings.host,
    description: "The address of the Docker engine",
    meaning: "the docker client's engine",
    allowed: allowedEngineHosts,
    change: movesToAnotherEngine,
  }),
  dockerCertPath: optionalText({ ...engineSettings.certPath, change: movesToAnotherEngine }),
  engines: json("array", {
    argument: "readonly SerfEngineArgs[]",
    description:
      "Several engines of one Swarm on which the members run, each in a container; the first is a manager",
    allowed: `a list of maps with ${engineKeys}`,
    change:
      "joiners of an engine that is removed, or that has lost a label of their group, move to others",
    read: readEngines,
  }),
  limits: limits(readAll, {
    description: "The resource limits of each agent's container",
    meaning: `${limitSettings.memory.default} MiB, ${limitSettings.cpus.default} CPU`,
    change: allContainers,
  }),
  profile: oneOf(profiles, {
    description:
      "Serf's timing profile, which sets how often agents probe and how long they wait for each other",
    change:
      "the containers of the agents are replaced, and the host's agent is restarted; apps keep running",
  }),
  convergenceTimeout: integer([1, 3600], {
    description: "Seconds until the cluster must have formed",
    default: "60",
  }),
  maxUnavailable: text({
    description: "How many members a change may take down at once",
    default: "all",
    argument: 'number | "all"',
    allowed: `a whole number from 1 to ${maxJoiners}, or all`,
    parse: (received) =>
      received === "all" ? received : wholeNumber(1, maxJoiners).parse(received),
  }),
  tags: json("object", {
    argument: inputMap,
    description: "Tags of every member, in addition to role",
    allowed: "a map from names to strings, at most 512 bytes in total",
    change: reloaded,
    read: readTags,
  }),
  handlers: json("object", {
    argument: "Readonly<Record<string, string | boolean | SerfHandlerArgs>>",
    description: "Event handlers, in addition to load",
    allowed: "a map from scripts to the events that they handle",
    change:
      "running agents reload it; a new or changed script is part of a new image, which replaces the members",
    // The allowed values depend on which scripts exist; see settings.ts.
    read: (reader, key) =>
      reader.textOf(key) === undefined ? {} : reader.within(key, handlerForm).values,
  }),
  handlerFolder: optionalText({
    description: "The folder with your own scripts for handlers",
    meaning: "none; there are those that come with the project",
    allowed: "a path relative to the project, for example ./handlers",
    parse: (received) => (isInProject(received) ? received : undefined),
    change: "its scripts are part of a new image, which replaces the members",
  }),
  events: json("array", {
    argument: "readonly SerfEventArgs[]",
    description: "Events that are sent, in this order, after each up that changed the members",
    allowed: "a list of maps with name, payload and coalesce",
    read: readEvents,
  }),
  guests: json("array", {
    argument: "readonly string[]",
    description:
      "Names of agents that you run yourself, and that may join without being waited for",
    allowed: allowedGuests,
    read: (reader, key) =>
      reader.readList(key).flatMap((name, index) => {
        if (isGuestName(name)) return [name];
        const problem = `${key}[${index}] is ${JSON.stringify(name)}`;
        reader.report(`${problem}, allowed is a name with a letter or a digit`);
        return [];
      }),
  }),
  balancer: json("object", {
    description: "HAProxy, which sends requests to the apps of the groups",
    argument: "SerfBalancerArgs",
    meaning: "none",
    allowed: "a map with port and others",
    change: "the balancer joins or leaves, or does what is said beside each of its settings",
    read: (reader, key) => parseBalancer(reader.readMap(key), reader.report),
  }),
  gossipKey: optionalText({
    argument: "pulumi.Input<string>",
    description: "The key that encrypts gossip, a secret",
    meaning: "generated with the stack",
    allowed: "base64 of 16, 24 or 32 bytes",
    // Validated in rules.ts, by messages that never contain the key.
    parse: (received) => received,
    change: rotates,
  }),
  keyRotation: integer([0, 1_000_000], {
    description: "A counter; another number generates a new gossip key",
    default: "0",
    change: rotates,
  }),
  ...swarmSettings,
  secrets: json("object", {
    argument: "Readonly<Record<string, pulumi.Input<string>>>",
    description: "Encrypted strings by name, which apps get as files",
    allowed: "a map from names to strings, each set with --secret",
    change:
      "the apps that use them are replaced; the old instances stop when the new ones are healthy",
    read: readSecrets,
  }),
  requireGossipKey: flag(false, {
    description: "Whether gossipKey must be set, instead of being generated",
  }),
  protect: flag(false, { description: "Whether the stack is protected from being destroyed" }),
  retainData: flag(false, {
    description: "Whether the volume with the agents' data is kept when the stack is destroyed",
  }),
  ...ownershipSettings,
  tuneKernel: flag(false, {
    description:
      "Whether the kernel's neighbour table may be enlarged to the size that the agents need",
  }),
  ...imageSettings,
};
