/** The command line of an agent: its name, its addresses and its timing profile. */
import { type AgentOptions, gossipPort } from "./config.ts";
import { endpointTag, type Tags } from "./tags.ts";

export interface AgentIdentity {
  readonly name: string;
  /** The address on which it listens. */
  readonly address: string;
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
  /** The `fixedOptions` of config.ts. Default: none. */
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
  /** The `host:port` of its workload, which is on the cluster's network unless that port exists. Default: it has none. */
  readonly endpoint?: string;
}

/** The tags in which the members of a group differ. */
export function advertisedTags(advertised: Advertised | undefined): Tags {
  return advertised?.endpoint === undefined ? {} : { [endpointTag]: advertised.endpoint };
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

/** An agent's `host:port`. Without a port, Serf assumes that the agent to join has the same one as itself. */
export function gossipEndpoint(agent: Pick<AgentStart, "address" | "port">): string {
  return `${agent.address}:${agent.port ?? gossipPort}`;
}

export function profileArguments(profile: Profile = "lan"): string[] {
  return profile === "lan" ? [] : [`-profile=${profile}`];
}
