/** The commands for a running cluster. */
import type { CommandLine } from "./types.ts";

const tag = {
  value: "NAME=REGEXP",
  multiple: true,
  help: "only members whose tag NAME matches the regular expression as a whole",
} as const;

export const statuses = ["alive", "leaving", "left", "failed"];

export const inspectCommands = {
  status: {
    name: "status",
    summary: "Shows the health of the members and their apps.",
    details: "Lists what the next `up` would repair. Exits with 1 if the stack is unhealthy.",
    example: "--watch",
    options: {
      json: { help: "prints JSON" },
      watch: { help: "shows it live until it is interrupted; needs a terminal" },
      serve: { help: "shows it live on a page for a browser on this machine, until interrupted" },
      open: { help: "with --serve: opens the page" },
      "all-members": { help: "is also unhealthy while a member of another stack has failed" },
    },
    state: "any",
  },
  members: {
    name: "members",
    summary: "Prints the members as a running agent sees them.",
    example: "--tag role=joiner",
    options: {
      tag,
      status: {
        value: "STATUS",
        multiple: true,
        help: `only members with this status: ${statuses.join(", ")}`,
      },
      json: { help: "prints JSON" },
    },
  },
  logs: {
    name: "logs",
    summary: "Prints the logs of agents, handlers, workloads and apps.",
    details: "NAME is a group such as web, or a member such as web-1 or host. Secrets are masked.",
    example: "joiner-1 --tail 20",
    positionals: ["[NAME]"],
    options: {
      follow: { help: "follows new lines, also of new containers, until it is interrupted" },
      tail: { value: "LINES", help: "only the last lines of each; default: 100, with --follow 10" },
      since: { value: "TIME", help: "only what is newer, for example 10m or 2026-12-31T12:00" },
      apps: { help: "only the apps" },
      agents: { help: "only the agents" },
    },
  },
  shell: {
    name: "shell",
    summary: "Opens a shell in a member's app, or else in the member.",
    details: "With a COMMAND it runs that instead. A command with options goes after `--`.",
    example: "joiner-1 -- ls -l /",
    positionals: ["MEMBER", "[COMMAND...]"],
    options: {
      agent: { help: "in the agent's container, also if there is an app" },
      new: {
        help: "in a new container of the app, without its volumes, which is removed at the end",
      },
    },
    changesStack: true,
  },
  drift: {
    name: "drift",
    summary: "Lists how the running stack differs from the declared one.",
    details: "Changes nothing. Exits with 1 if there is drift, and with 2 if the comparison fails.",
    example: "--json",
    options: { json: { help: "prints the differences as JSON" } },
    failure: 2,
    state: "usable",
  },
} as const satisfies Record<string, CommandLine>;

export const serfCommands = {
  event: {
    name: "event",
    summary: "Sends a user event to all members.",
    details: "A PAYLOAD of - is read from standard input.",
    example: "deploy v2",
    positionals: ["NAME", "[PAYLOAD]"],
    options: {
      coalesce: {
        // Serf's agent waits up to 3 s for more events, and 1 s after the last one.
        help: "when events of one name follow each other within 3 s, only the last is delivered; the default, turn it off with --no-coalesce",
      },
      wait: {
        help: "prints each member's result, and fails unless all handlers of the stack have succeeded",
      },
      timeout: { value: "SECONDS", help: "with --wait: how long to wait; default: 60" },
      json: { help: "with --wait: prints JSON" },
    },
    state: "any",
    takesInvalidState: true,
    changesStack: true,
    skipsSecrets: true,
  },
  query: {
    name: "query",
    summary: "Sends a query and prints each answer as it arrives.",
    details:
      "Members answer with a handler for it; for the others, the reason is printed. A PAYLOAD of - is read from standard input.",
    example: "load --node joiner-1",
    positionals: ["NAME", "[PAYLOAD]"],
    options: {
      node: { value: "NAME", multiple: true, help: "sends it to this member only" },
      tag,
      timeout: {
        value: "SECONDS",
        help: "how long to wait at most; default: while handlers run, up to 600",
      },
      expect: {
        value: "N",
        help: 'fails when fewer members answer; "all" means the stack\'s members that match and have a handler for it, even if they are down',
      },
      json: { help: "prints JSON, one object per line" },
    },
    state: "any",
    takesInvalidState: true,
    changesStack: true,
    skipsSecrets: true,
  },
  monitor: {
    name: "monitor",
    summary: "Streams joins, leaves, failures, events and queries.",
    example: "--json",
    options: { json: { help: "prints JSON, one object per line" } },
  },
  rotateKey: {
    name: "rotate-key",
    summary: "Replaces the gossip key while all members keep running.",
    details:
      "Stops, and names them, if an `up` would make other changes. Continues a rotation that was interrupted.",
    example: "--stack staging",
    state: "usable",
    changesStack: true,
  },
  forget: {
    name: "forget",
    summary: "Gives up a machine that is gone for good.",
    details:
      "Marks its failed members as left, so that the cluster stops waiting for them. " +
      "MACHINE is its advertised address, or the full name of a single member.",
    example: "192.0.2.7",
    positionals: ["MACHINE", "[MACHINE...]"],
    state: "any",
    takesInvalidState: true,
    changesStack: true,
    skipsSecrets: true,
  },
} as const satisfies Record<string, CommandLine>;
