/** The configuration files of agents: where they are, and what they contain. */
import { isDeepStrictEqual } from "node:util";
import { broadcastTimeout } from "./stop.ts";

/** The gossip port of every agent, except the host's if its setting differs. */
export const gossipPort = 7946;

/** The loopback port of the RPC of an agent in a container. */
export const rpcPort = 7373;

/** The configurations of all groups in a container; an agent reads its own group's file. */
export const configFolder = "/etc/serf/config";

/** For the balancers alone. Every member mounts the configuration volume, and a workload may be root. */
export const privateFolder = "/etc/serf/private";

/** The agents' data in a container, with a folder for each agent. */
export const dataFolder = "/var/lib/serf";

/** The same beside a workload: a volume with that agent's records and folder alone. It is not the group's data. */
export const workloadAgentFolder = "/var/cache/serf";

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

/** Keys of Serf's own configuration, which the setting `agent` passes through. */
export type AgentOptions = Readonly<Record<string, string | number | boolean>>;

/** The settings that differ between groups. A running agent applies them when it is told to reload. */
export interface ReloadableConfig {
  readonly tags: Readonly<Record<string, string>>;
  /** Event handlers in the form of Serf's `event_handlers`. Default: none. */
  readonly eventHandlers?: readonly string[];
  /** The addresses to join at the start, `host` or `host:port`. At least one must answer. */
  readonly join: readonly string[];
  /** The seed keeps joining these addresses of other stacks or clusters; see docker/member/internal/agent/peers.go. Default: none. */
  readonly peers?: readonly string[];
  /** Except for the log level, these take a restart; see {@link fixedOptions}. Default: none. */
  readonly agent?: AgentOptions;
  /** Default: the group has none. */
  readonly templates?: TemplatesConfig;
  /** Default: the group has a handler for none of the declared events. */
  readonly events?: readonly GroupEvent[];
  /** By group; see `workloadPortsOf` in lib/cluster/templates/config.ts. Default: none. */
  readonly workloadPorts?: Readonly<Record<string, number>>;
}

/** A declared event, as a group's members run it. */
export interface GroupEvent {
  readonly name: string;
  readonly payload: string;
  /** The timeouts of the group's handlers for it, in seconds, by name. */
  readonly handlers: Readonly<Record<string, number>>;
  /** A hash of their files, so that an edit makes the event run again. Default: they are in the image. */
  readonly scripts?: string;
  /** The one member that has another payload. Default: none. */
  readonly canary?: { readonly member: string; readonly payload: string };
}

/** One state of the folder of the setting `handlerFolder`. */
export interface Edition {
  readonly folder: string;
  readonly hash: string;
}

export interface TemplatesConfig {
  readonly files: readonly {
    readonly target: string;
    readonly text: string;
    readonly check: readonly string[];
    /** A command, or the name of a signal. */
    readonly reload: readonly string[];
    /** Default: false. */
    readonly once?: boolean;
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

/** The name and content of the input of docker/member/internal/templates/templates.go. */
export function templatesFile({ group, templates, workloadPorts }: GroupConfig): [string, string] {
  return [`${group}.templates`, JSON.stringify({ ...templates, workloadPorts })];
}

/** The name and content of the input of docker/member/internal/declared. */
export function eventsFile({
  group,
  events = [],
}: Pick<GroupConfig, "group" | "events">): [string, string] {
  return [`${group}.events`, JSON.stringify(events)];
}

/** Whether a group's members need the {@link templatesFile}. */
export function hasTemplatesFile({ templates, workloadPorts }: GroupConfig): boolean {
  return (templates ?? workloadPorts) !== undefined;
}

export const countSuffix = ".count";

/** The name and content of the file that docker/member/internal/group/files.go reads; empty for a group without one. */
export function countFiles({ group, count }: GroupConfig): [string, string][] {
  return count === undefined ? [] : [[group + countSuffix, `${count}\n`]];
}

/** The file that names a group's {@link Edition}; see lib/cluster/editions/volume.ts. */
export function editionFile(group: string): string {
  return `${group}.edition`;
}

/** The file with {@link GroupConfig.declared}, which docker/member/internal/group/files.go reads. */
export const declaredFile = "declared";

export function rpcConfig(rpcToken: string): string {
  return JSON.stringify({ rpc_auth: rpcToken });
}

/** The options that only a restart of the agent can change. */
export function fixedOptions(options: AgentOptions = {}): AgentOptions {
  return Object.fromEntries(Object.entries(options).filter(([key]) => key !== "log_level"));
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
  /** For a workload, which reads it without a reload. Default: the group has none. */
  readonly count?: number;
  /** For the seed of a stack with metrics: the names of all members in Serf, by group. Default: none. */
  readonly declared?: Readonly<Record<string, readonly string[]>>;
  /** The same for all groups. Default: there is no `handlerFolder`. */
  readonly edition?: Edition;
  /** For the seed: what a review compares of that edition. */
  readonly scriptHashes?: Readonly<Record<string, string>>;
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
  return { ...settings, join, ...(place && { place }) };
}

export const logging = {
  driver: "json-file",
  options: { "max-size": "5m", "max-file": "3" },
};
