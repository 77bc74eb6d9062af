import { isDeepStrictEqual } from "node:util";

/** The gossip port of every agent, except the host's if its setting differs. */
export const gossipPort = 7946;

/** The loopback port of the RPC of an agent in a container. */
export const rpcPort = 7373;

/** The configurations of all groups in a container; an agent reads its own group's file. */
export const configFolder = "/etc/serf/config";

/** The agents' data in a container, with a folder for each agent. */
export const dataFolder = "/var/lib/serf";

/** The user ID and group ID of the agents in the image. */
export const agentUser = 7946;

/** The file with the RPC token of all agents in containers. */
export const tokenPath = `${configFolder}/rpc-token`;

/** The file with the gossip keys that agents in containers copy when they start. */
export const keyringPath = `${configFolder}/keyring`;

/** The files that last as long as an agent runs. */
export const runFolder = "/run/serf";

/** The agent's own copy of the gossip keys, which it updates when the key rotates. */
export const ownKeyringPath = `${runFolder}/keyring`;

/** Whether an agent leaves the cluster before it stops. */
export type StopMode = "leave" | "kill";

export interface AgentIdentity {
  readonly name: string;
  /** The address on which it listens. */
  readonly address: string;
}

/** Keys of Serf's own configuration, which the setting `agent` passes through. */
export type AgentOptions = Readonly<Record<string, string | number | boolean>>;

/** The settings that differ between groups. A running agent applies them when it is told to reload. */
export interface ReloadableConfig {
  readonly tags: Readonly<Record<string, string>>;
  /** Event handlers in the form of Serf's `event_handlers`. Default: none. */
  readonly eventHandlers?: readonly string[];
  /** The addresses to join at the start, `host` or `host:port`. At least one must answer. */
  readonly join: readonly string[];
  /** The seed keeps joining these addresses of other stacks or clusters; see docker/member/peers.go. Default: none. */
  readonly peers?: readonly string[];
  /** Except for the log level, these take a restart; see {@link fixedOptions}. Default: none. */
  readonly agent?: AgentOptions;
  /** Default: the group has none. */
  readonly templates?: TemplatesConfig;
  /** By group; see `workloadPortsOf` in lib/cluster/templates/config.ts. Default: none. */
  readonly workloadPorts?: Readonly<Record<string, number>>;
}

export interface TemplatesConfig {
  readonly files: readonly {
    readonly target: string;
    readonly text: string;
    readonly check: readonly string[];
    /** A command, or the name of a signal. */
    readonly reload: readonly string[];
  }[];
  /** Changes with `files`. */
  readonly revision: string;
  /** Seconds for which a start waits for members. */
  readonly startTimeout: number;
}

/** Overrides for agents that do not run in a container with its own network. */
interface AgentOverrides {
  /** The loopback port of the RPC. Default: {@link rpcPort}. */
  readonly rpcPort?: number | undefined;
  /** The file with the gossip keys, which the agent updates; empty without encryption. Default: {@link ownKeyringPath}. */
  readonly keyringPath?: string;
}

/** The file in {@link configFolder} that a group's agents read. The seed and the host agent each form a group. */
export function configFile(group: string): string {
  return `${group}.json`;
}

/**
 * Serf refuses to start if a key is unknown. Another file may have the token that clients must send: {@link rpcConfig}.
 */
export function groupConfig(
  reloadable: ReloadableConfig,
  rpcToken: string | undefined,
  overrides: AgentOverrides = {},
): string {
  return JSON.stringify({
    ...fixedConfig(overrides),
    ...reloadable.agent,
    rpc_auth: rpcToken,
    tags: reloadable.tags,
    event_handlers: reloadable.eventHandlers ?? [],
    // With start_join the agent would exit while the seed is down; with retry_join it keeps trying.
    retry_join: reloadable.join,
    peers: reloadable.peers,
  });
}

/**
 * The name and content of the input of docker/member/templates.go. It is a file of its own, because a member of 0.3.0 hands
 * every key of its {@link groupConfig} to Serf.
 */
export function templatesFile({ group, templates, workloadPorts }: GroupConfig): [string, string] {
  return [`${group}.templates`, JSON.stringify({ ...templates, workloadPorts })];
}

/** Whether a group's members need the {@link templatesFile}. */
export function hasTemplatesFile({ templates, workloadPorts }: GroupConfig): boolean {
  return (templates ?? workloadPorts) !== undefined;
}

export function rpcConfig(rpcToken: string): string {
  return JSON.stringify({ rpc_auth: rpcToken });
}

/**
 * Serf's timing profiles: how often agents probe and gossip, and how long they wait for each other. All members of
 * a cluster should have the same one. Source:
 * https://github.com/hashicorp/serf/blob/master/docs/agent/options.html.markdown
 */
export type Profile = (typeof profiles)[number];

export const profiles = ["lan", "wan", "local"] as const;

export interface AgentStart extends AgentIdentity {
  /** The gossip port. Default: {@link gossipPort}. */
  readonly port?: number;
  /** Default: lan, which is also Serf's default. */
  readonly profile?: Profile;
  /** The {@link fixedOptions}. Default: none. */
  readonly options?: AgentOptions;
  /** Default: other members know the agent by its own name and address. */
  readonly advertised?: Advertised;
}

/** How the members of a cluster across machines know an agent; see `lib/cluster/plan/advertised.ts`. */
export interface Advertised {
  /** The agent's name with the stack's suffix. */
  readonly memberName: string;
  /** The address of the Docker host. The port there is the agent's own. */
  readonly address: string;
  /** The host's port that leads to the workload's `port`. Default: there is none. */
  readonly workloadPort?: number;
}

/** The tag with the `host:port` at which other machines reach a member's workload. */
export const endpointTag = "endpoint";

/** The tags in which the members of a group differ. */
export function advertisedTags(advertised: Advertised | undefined): Tags {
  if (advertised?.workloadPort === undefined) return {};
  return { [endpointTag]: `${advertised.address}:${advertised.workloadPort}` };
}

/** The `host:port` at which the other members reach an agent. */
export function advertisedEndpoint(agent: AgentStart): string {
  return gossipEndpoint({ ...agent, address: (agent.advertised ?? agent).address });
}

export function startArguments(start: AgentStart): string[] {
  const { advertised } = start;
  return [
    `-node=${advertised?.memberName ?? start.name}`,
    `-bind=${gossipEndpoint(start)}`,
    ...(advertised ? [`-advertise=${advertisedEndpoint(start)}`] : []),
    ...Object.entries(advertisedTags(advertised)).map(([key, value]) => `-tag=${key}=${value}`),
    ...profileArguments(start.profile),
    ...optionArguments(start.options),
  ];
}

/** The member name among an agent's {@link startArguments}; empty if there is none. */
export function nodeNameIn(args: readonly string[]): string {
  return args.find((argument) => argument.startsWith("-node="))?.slice("-node=".length) ?? "";
}

/** Serf overwrites `enable_compression` with the default of the command line's option. */
export function optionArguments(options: AgentOptions = {}): string[] {
  return options["enable_compression"] === false ? ["-disable-compression"] : [];
}

/** The options that only a restart of the agent can change. */
export function fixedOptions(options: AgentOptions = {}): AgentOptions {
  return Object.fromEntries(Object.entries(options).filter(([key]) => key !== "log_level"));
}

/** An agent's `host:port`. Without a port, Serf assumes that the agent to join has the same one as itself. */
export function gossipEndpoint(agent: Pick<AgentStart, "address" | "port">): string {
  return `${agent.address}:${agent.port ?? gossipPort}`;
}

export function profileArguments(profile: Profile = "lan"): string[] {
  return profile === "lan" ? [] : [`-profile=${profile}`];
}

/** Whether a reload is enough to change a running agent from one configuration to the other. */
export function differsOnlyInReloadable(first: string, second: string): boolean {
  // The keys that a `ReloadableConfig` sets.
  const reloadable = { tags: null, event_handlers: null, retry_join: null, log_level: null };
  const fixed = (config: string) => ({ ...(JSON.parse(config) as object), ...reloadable });
  return isDeepStrictEqual(fixed(first), fixed(second));
}

/** The part of the configuration that only a restart of the agent can change. */
export function fixedConfig(overrides: AgentOverrides = {}): object {
  return {
    rpc_addr: `127.0.0.1:${overrides.rpcPort ?? rpcPort}`,
    retry_interval: "1s",
    // `docker stop` sends SIGTERM. Without this, Serf would exit without leaving the cluster.
    leave_on_terminate: true,
    broadcast_timeout: broadcastTimeout,
    // A restarted agent finds the other members through its snapshot, even if it left the cluster before.
    rejoin_after_leave: true,
    keyring_file: overrides.keyringPath ?? ownKeyringPath,
  };
}

/** The configuration of a group of agents, which differ only in their names and addresses. */
export interface GroupConfig extends ReloadableConfig {
  /** A group of joiners, `seed` or `host`. */
  readonly group: string;
  /** Default: the values for a container with its own network. */
  readonly place?: AgentOverrides;
}

/** A group's configuration before its join address is known. */
export interface GroupSettings extends Omit<GroupConfig, "join"> {
  /** The port for a join address that has none. Default: the same port as that of the group's agents. */
  readonly joinPort?: number;
  /** The `host:port` that the agents try after the join address. Default: none. */
  readonly fallbackAddress?: string;
}

export function withJoinAddress(
  { place, joinPort, fallbackAddress, ...settings }: GroupSettings,
  address: string,
): GroupConfig {
  const join = [
    joinPort === undefined || address.includes(":") ? address : `${address}:${joinPort}`,
    ...(fallbackAddress === undefined ? [] : [fallbackAddress]),
  ];
  // The JSON of existing stacks has the keys in this order.
  return { ...settings, join, ...(place && { place }) };
}

type Tags = Readonly<Record<string, string>>;

/**
 * A member's tags after a reload. The stack owns the keys that it declares or has declared until now, and the member the
 * others. docker/member/config.go does the same in containers.
 */
export function mergeTags(current: Tags, previouslyDeclared: Tags, declared: Tags): Tags {
  const own = Object.entries(current).filter(([key]) => !Object.hasOwn(previouslyDeclared, key));
  return { ...Object.fromEntries(own), ...declared };
}

export const roleTag = "role";

/** Whether a workload is ready now, as `true` or `false`; docker/member sets it. */
export const readyTag = "ready";

/** @param role `seed`, `host` or the name of a group of joiners. */
export function memberTags(
  role: string,
  common: Tags,
  groupTags: Tags = {},
): Record<string, string> {
  return { ...common, ...groupTags, [roleTag]: role };
}

/**
 * How long a leaving agent waits for each of its two broadcasts: the intent to leave, then the leave itself. The agent
 * exits after 3 s regardless, and by default would wait up to 5 s for the first broadcast alone: when many agents leave
 * at once, the queue can lose the message whose confirmation the agent awaits (addItem and idGen in memberlist's
 * queue.go). Without the second broadcast, the other members only find out by probing.
 */
const broadcastTimeout = "2s";

/** Milliseconds after which an agent has left; Serf itself takes up to 3 s. */
export const leaveTime = 3500;

/**
 * Seconds that an agent has to leave before it is killed: Serf's own time plus a margin for a busy host. Includes
 * `defaultStopTimeout` in components/apps/images/balancer/container.go, and `drainTime` in docker/member. A
 * workload has its `stopTimeout` in addition.
 */
export const stopGrace = 10;

/**
 * {@link stopGrace} for a Swarm task. Agents leave within seconds, but the provider fails to delete a service if one of
 * its containers on the manager still exists after this time, and dozens of containers stopping at once keep an engine
 * busy. Less than a minute, since a refresh compares the duration as a string.
 *
 * Source:
 * https://github.com/kreuzwerker/terraform-provider-docker/blob/master/internal/provider/resource_docker_service_funcs.go
 */
export const taskStopGrace = 50;

export const logging = {
  driver: "json-file",
  options: { "max-size": "5m", "max-file": "3" },
};
