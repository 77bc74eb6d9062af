/**
 * The setting `agent`: keys of Serf's own configuration. They are checked here, because Serf would refuse a wrong one
 * only when a member starts with it.
 *
 * Source: https://github.com/hashicorp/serf/blob/v0.11.0/cmd/serf/command/agent/config.go
 */
import type { AgentOptions } from "../serf/config.ts";
import { json, truth, wholeNumber } from "./values/kinds.ts";
import { type Form, matching, quote, type SettingsReader } from "./values/reader.ts";
import type { Shared } from "./values/sharing.ts";

const unitSeconds: Readonly<Record<string, number>> = { ms: 0.001, s: 1, m: 60, h: 3600 };

/** Well below the 292 years at which Go's durations overflow. */
const maxSeconds = 87_600 * 3600;

/** Serf takes 0 for "the default", and raises an interval below one second. */
const duration: Form<string> = {
  allowed: "a duration from 1s to 87600h, for example 30s, 1.5h or 1h30m",
  parse: (text) => {
    const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/g)];
    const seconds = parts.reduce((sum, [, n, unit]) => sum + Number(n) * unitSeconds[unit!]!, 0);
    const isWhole = parts.map(([part]) => part).join("") === text;
    return isWhole && seconds >= 1 && seconds <= maxSeconds ? text : undefined;
  },
};

const address: Form<string> = {
  allowed: "HOST:PORT, for example statsd.example:8125",
  parse: (text) => {
    const [, port = ""] = /^(?:[\w.-]+|\[[\da-f:]+\]):(\d+)$/i.exec(text) ?? [];
    return wholeNumber(1, 65535).parse(port) === undefined ? undefined : text;
  },
};

/** Serf refuses a higher limit for events. It is also more than Serf takes from a handler as a response. */
const size = { ...wholeNumber(128, 9216), allowed: "a whole number of bytes from 128 to 9216" };

export const agentKeys: Readonly<Record<string, Form<AgentOptions[string]> & Shared>> = {
  log_level: {
    allowed: "one of trace, debug, info, warn, err",
    parse: matching(/^(trace|debug|info|warn|err)$/i),
    sharing: "printAndCopy",
  },
  reconnect_interval: { ...duration, sharing: "printAndCopy" },
  reconnect_timeout: { ...duration, sharing: "printAndCopy" },
  tombstone_timeout: { ...duration, sharing: "printAndCopy" },
  retry_interval: { ...duration, sharing: "printAndCopy" },
  broadcast_timeout: { ...duration, sharing: "printAndCopy" },
  user_event_size_limit: { ...size, sharing: "printAndCopy" },
  query_size_limit: { ...size, sharing: "printAndCopy" },
  query_response_size_limit: { ...size, sharing: "printAndCopy" },
  statsd_addr: { ...address, sharing: "printOnly" },
  statsite_addr: { ...address, sharing: "printOnly" },
  // Earlier versions have no queries, which key rotation needs.
  protocol: { ...wholeNumber(4, 5), sharing: "printAndCopy" },
  replay_on_join: { ...truth, sharing: "printAndCopy" },
  enable_compression: { ...truth, sharing: "printAndCopy" },
  disable_name_resolution: { ...truth, sharing: "printAndCopy" },
  disable_coordinates: { ...truth, sharing: "printAndCopy" },
  validate_node_names: { ...truth, sharing: "printAndCopy" },
  skip_leave_on_interrupt: { ...truth, sharing: "printAndCopy" },
};

const alwaysJoins = "members join the seed; see the settings join, peers and guests";
const noSyslog = "a container has no syslog; read the log with the command logs or `docker logs`";

/** What to do instead of setting a key that the stack manages, as the end of a sentence. */
const managedKeys: Readonly<Record<string, string>> = {
  node_name: "a member is named after its stack and its entry in groups",
  role: "the role of a member is the name of its entry in groups",
  tags: "use the setting tags",
  tags_file: "use the setting tags, or let the workload set its tags when it starts",
  bind: "use the settings subnet and hostAgentPort",
  advertise: "use the setting advertise",
  interface: "use the setting subnet",
  encrypt_key: "use the setting gossipKey",
  keyring_file: "use the setting gossipKey",
  rpc_addr: "use the setting rpcPort for the host agent",
  rpc_auth: "the stack generates the token, and gives it to the serf command and to workloads",
  event_handlers: "use the setting handlers",
  profile: "use the setting profile",
  snapshot_path: "each member has a snapshot; see the setting retainData",
  start_join: alwaysJoins,
  retry_join: alwaysJoins,
  discover: alwaysJoins,
  mdns: alwaysJoins,
  retry_max_attempts: "members never give up; use the setting convergenceTimeout to limit an `up`",
  leave_on_terminate: "members always leave gracefully; remove it",
  rejoin_after_leave: "restarted members always rejoin; remove it",
  enable_syslog: noSyslog,
  syslog_facility: noSyslog,
};

export const agentSetting = json<AgentOptions>("object", {
  argument: "Readonly<Record<string, string | number | boolean>>",
  description: "Keys of Serf's own configuration, for all agents",
  allowed: `a map with any of ${Object.keys(agentKeys).join(", ")}`,
  change:
    "running agents reload log_level; for any other key the agent containers are replaced and the host agent is restarted",
  read: readAgentOptions,
  sharing: "printAndCopy",
  parts: agentKeys,
});

/** The options are sorted, so that their order in the stack's file replaces no member. */
export function readAgentOptions(reader: SettingsReader, key: string): AgentOptions {
  const options = reader.within(key);
  const entries = Object.keys(options.values)
    .sort()
    .flatMap((name) => {
      const setting = `${options.prefix}${name}`;
      if (Object.hasOwn(managedKeys, name)) {
        options.report(`${setting} is set, but the stack manages this key: ${managedKeys[name]!}`);
        return [];
      }
      if (!Object.hasOwn(agentKeys, name)) {
        const known = Object.keys(agentKeys).join(", ");
        options.report(`${setting} is not a key of Serf's agent; it must be one of ${known}`);
        return [];
      }
      const { allowed, parse } = agentKeys[name]!;
      const value = parse(options.textOf(name) ?? "");
      if (value !== undefined) return [[name, value] as const];
      options.report(`${setting} must be ${allowed}, but is ${quote(options.values[name])}`);
      return [];
    });
  return Object.fromEntries(entries);
}
