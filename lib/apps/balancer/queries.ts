/**
 * Sends commands to a Swarm's balancers as Serf queries, since most of their containers are on other nodes.
 *
 * Serf does not guarantee that a query or its response arrives, and a balancer misses the queries that come before it has
 * connected to its agent. So commands are kept short, and repeated until every balancer has responded.
 */
import { createHmac } from "node:crypto";
import { membersSeenBy, type View, withAgent } from "../../cluster/membership/views.ts";
import type { Engine } from "../../docker/engine.ts";
import { poll } from "../../system/poll.ts";
import { tokenPath } from "../../serf/config.ts";
import { readAgentFile } from "../../serf/open.ts";
import { roleTag } from "../../serf/tags.ts";
import { balancerGroup } from "../../settings/apps/groups.ts";
import { withoutCustomReasons } from "../reasonPhrases.ts";
import type { BalancerRequest } from "./control.ts";

type Command = BalancerRequest<"await"> | BalancerRequest<"drain">;

/** What went wrong, by the balancer's name; empty if nothing did. */
type Failures = Map<string, string>;

interface Balancers {
  readonly names: readonly string[];
  /** The agent that sends the queries. */
  readonly view: View;
  /** The agents' RPC token, with which commands are signed. */
  readonly token: string;
}

/** With more, a query would be longer than Serf allows. */
const maxAddresses = 24;

/** Seconds that a balancer waits for servers in one command. */
const longestWait = 3;

/** Extra seconds for a response to arrive after the balancer's own deadline. */
const responseGrace = 5;

/** How often a command is sent to a balancer that does not respond. */
const maxAttempts = 3;

/**
 * Waits until all live balancers send requests to the servers at these addresses.
 *
 * @param view any agent of the cluster.
 */
export async function awaitServers(
  engine: Engine,
  view: View,
  request: Omit<BalancerRequest<"await">, "command">,
): Promise<Failures> {
  const balancers = await findBalancers(engine, view);
  const timeout = Math.min(request.timeout, longestWait);
  return await poll(() => send(balancers, { ...request, command: "await", timeout }, maxAttempts), {
    until: (failures) => failures.size === 0,
    timeout: request.timeout * 1000,
  });
}

/** Makes all live balancers send no more requests to these addresses, and waits for the open ones until the timeout. */
export async function drainServers(
  engine: Engine,
  view: View,
  request: Omit<BalancerRequest<"drain">, "command">,
): Promise<void> {
  const balancers = await findBalancers(engine, view);
  await send(balancers, { ...request, command: "drain", timeout: 0 }, maxAttempts);
  // This one only waits. If it is lost, the open requests have had the whole timeout.
  await send(balancers, { ...request, command: "drain" }, 1);
}

async function findBalancers(engine: Engine, view: View): Promise<Balancers> {
  const names = (await membersSeenBy(view))
    .filter(({ status, tags }) => status === "alive" && tags[roleTag] === balancerGroup)
    .map(({ name }) => name);
  return { names, view, token: (await readAgentFile(engine, view.name, tokenPath))!.trim() };
}

async function send(balancers: Balancers, command: Command, attempts: number): Promise<Failures> {
  const failures: Failures = new Map();
  for (let first = 0; first < command.addresses.length; first += maxAddresses) {
    const addresses = command.addresses.slice(first, first + maxAddresses);
    let silent = balancers.names;
    for (let attempt = 0; attempt < attempts && silent.length > 0; attempt++) {
      const responses = await query({ ...balancers, names: silent }, { ...command, addresses });
      silent = silent.filter((name) => !responses.has(name));
      for (const [name, failure] of responses) {
        if (failure !== "") failures.set(name, withoutCustomReasons(failure));
      }
    }
    for (const name of silent) failures.set(name, "does not answer");
  }
  return failures;
}

/** The responses by sender, as soon as the named balancers have responded or the query has ended. */
function query({ names, view, token }: Balancers, command: Command): Promise<Map<string, string>> {
  return withAgent(view, async (agent) => {
    const records = agent.query({
      name: "balancer",
      payload: Buffer.from(sign(command, token)),
      tags: { [roleTag]: `^${balancerGroup}$` },
      timeout: command.timeout + responseGrace,
    });
    const responses = new Map<string, string>();
    for await (const { type, from, payload } of records) {
      if (type === "response") responses.set(from, Buffer.from(payload).toString());
      if (names.every((name) => responses.has(name))) break;
    }
    return responses;
  });
}

/** The payload that `docker/balancer/queries.go` verifies. */
function sign(command: Command, token: string): string {
  const text = `${Math.floor(Date.now() / 1000)} ${JSON.stringify(command)}`;
  return `${createHmac("sha256", token).update(text).digest("hex")} ${text}`;
}
