/** `npm run query -- NAME [PAYLOAD]`: sends a query and prints the members' answers. */
import { memberNameOf, withOwnership } from "../lib/cluster/membership/own.ts";
import { withoutSuffix } from "../lib/naming/names.ts";
import type { Member } from "../lib/serf/members.ts";
import { UserError } from "../lib/host/errors.ts";
import { queryErrors } from "../lib/serf/eventLimits.ts";
import type { Query, QueryRecord } from "../lib/serf/messages.ts";
import type { SerfRpc } from "../lib/serf/rpc.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import {
  type Agent,
  membersWithoutHandlers,
  throughAgent,
  explained,
  tagFilters,
} from "./support/agents.ts";
import { shortNameOf } from "./support/stack/clusters.ts";
import { requireOwnCluster } from "./support/stack/engineOfStack.ts";
import { payloadFrom, readablePayload, shownPayload } from "./support/events.ts";
import { expectationFrom, QueryTally, timeoutFrom } from "./support/queryTally.ts";
import { outcomeJson } from "../lib/cluster/results/outcomes.ts";
import { describeSilence, describeUnasked, explainSilence } from "./support/results/query.ts";
import { command } from "./support/stack/arguments.ts";
import { print, printNote, onOneLine } from "../lib/host/printable.ts";

await command(
  serfCommands.query,
  async ({ positionals: [name = "", argument], options, ...target }) => {
    const { stack } = target;
    const expected = options.expect === undefined ? 0 : expectationFrom(options.expect);
    const timeout = options.timeout === undefined ? undefined : timeoutFrom(options.timeout);
    const payload = await payloadFrom(argument);
    const tags = tagFilters(options.tag);
    await requireOwnCluster(target);
    const silent = await membersWithoutHandlers(target.engine, stack);
    const { tally, seconds, silence } = await throughAgent(target.engine, stack, async (agent) => {
      const { rpc } = agent;
      const nodes = await fullNames(agent, stack, options.node);
      const query = { name, payload, nodes, tags, timeout };
      const errors = queryErrors({ ...query, from: memberNameOf(agent) }, agent.options);
      if (errors.length > 0) throw new UserError(errors.join("\n"));
      const asked = await findRecipients(rpc, query, options.tag);
      if (expected === "all" && nodes.length + options.tag.length === 0)
        for (const text of await describeUnasked(target, agent, asked)) printNote(text);
      const tally = new QueryTally(asked, silent);
      const width = Math.max(...asked.map((name) => name.length));
      const start = performance.now();
      const [times, records] = await rpc.withLamportTime("query", () => rpc.startQuery(query));
      for await (const record of records) {
        tally.add(record);
        if (options.json) printJson(record);
        else printAnswer(record, width);
        if (tally.isComplete) break;
      }
      const seconds = (performance.now() - start) / 1000;
      const sent = { event: `query:${name}`, payload, ...times };
      return {
        tally,
        seconds,
        silence: await explainSilence(target, agent, sent, tally.unanswered),
      };
    });
    const done = { type: "done", ...tally.summary(seconds), unanswered: silence.map(outcomeJson) };
    print(options.json ? JSON.stringify(done) : tally.sentence(seconds));
    if (!options.json) for (const text of describeSilence(silence)) printNote(text);
    const shortfall = tally.shortfall(expected);
    if (shortfall !== undefined) throw new UserError(shortfall);
    return 0;
  },
);

function isAlive({ status }: Member): boolean {
  return status === "alive";
}

/** A short name means the stack's own member, also if a stack on another machine has the same name. */
async function fullNames(agent: Agent, stack: string, nodes: readonly string[]): Promise<string[]> {
  const alive = withOwnership(await agent.rpc.members(), agent.all).filter(isAlive);
  const own = alive.filter(({ isOwn = true }) => isOwn);
  return nodes.map((node) => {
    const member =
      alive.find(({ name }) => name === node) ??
      own.find(({ name }) => [shortNameOf(stack, name), withoutSuffix(name)].includes(node));
    if (member !== undefined) return member.name;
    throw new UserError(`--node must be the name of a member that is alive, but is "${node}".`);
  });
}

async function findRecipients(
  rpc: SerfRpc,
  { nodes = [], tags }: Query,
  givenTags: readonly string[],
): Promise<string[]> {
  const matching = await rpc.members(tags).catch((error: unknown) => {
    throw new UserError(explained((error as Error).message, givenTags));
  });
  const asked = matching.filter(isAlive).map(({ name }) => name);
  const recipients = asked.filter((name) => nodes.length === 0 || nodes.includes(name));
  if (recipients.length === 0) throw new UserError("No alive member matches --node and --tag.");
  return recipients;
}

function printJson({ type, from, payload }: QueryRecord): void {
  const answer = type === "response" ? readablePayload(payload) : {};
  print(JSON.stringify({ type, from, ...answer }));
}

function printAnswer({ type, from, payload }: QueryRecord, width: number): void {
  if (type !== "response") return;
  for (const line of shownPayload(payload).split(/\r?\n/)) {
    print(`${onOneLine(from).padEnd(width)}  ${line}`.trimEnd());
  }
}
