/** `npm run query -- NAME [PAYLOAD]`: sends a query and prints the members' answers. */
import { memberNameOf, withOwnership } from "../lib/cluster/membership/own.ts";
import { withoutSuffix } from "../lib/naming/names.ts";
import { UserError } from "../lib/system/errors.ts";
import { queryErrors } from "../lib/serf/eventLimits.ts";
import type { QueryRecord } from "../lib/serf/messages.ts";
import { queryTime } from "../lib/serf/rpc.ts";
import { serfCommands } from "./commandLines/cluster.ts";
import { type Agent, throughAgent, explained, tagFilters } from "./stack/agents.ts";
import { shortNameOf } from "./stack/clusters.ts";
import { requireOwnCluster } from "./stack/engineOfStack.ts";
import { payloadFrom, readablePayload, shownPayload } from "./events/events.ts";
import { expectationFrom, timeoutFrom } from "./events/queryTally.ts";
import { outcomeJson } from "../lib/cluster/results/outcomes.ts";
import { queryRecipients } from "./events/addressees.ts";
import { runQuery } from "./events/query.ts";
import { command } from "./stack/command.ts";
import { print, printNote, onOneLine } from "../lib/output/printable.ts";

await command(
  serfCommands.query,
  async ({ positionals: [name = "", argument], options, ...target }) => {
    const { stack } = target;
    const expected = options.expect === undefined ? 0 : expectationFrom(options.expect);
    const timeout = options.timeout === undefined ? undefined : timeoutFrom(options.timeout);
    const payload = await payloadFrom(argument);
    const tags = tagFilters(options.tag);
    await requireOwnCluster(target);
    const { tally, seconds } = await throughAgent(target.engine, stack, async (agent) => {
      const { rpc } = agent;
      const nodes = await fullNames(agent, stack, options.node);
      const query = { name, payload, nodes, tags, timeout };
      const errors = queryErrors({ ...query, from: memberNameOf(agent) }, agent.options);
      if (errors.length > 0) throw new UserError(errors.join("\n"));
      const matching = await rpc.members(tags).catch((error: unknown) => {
        throw new UserError(explained((error as Error).message, options.tag));
      });
      const recipients = await queryRecipients(target, agent, query, matching);
      const names = [...recipients.own.map(({ name }) => name), ...recipients.others];
      const width = Math.max(...names.map(({ length }) => length));
      return await runQuery(target.engine, rpc, query, recipients, {
        deliveryTime: queryTime((await rpc.members()).length, target.settings.profile),
        onRecord: (record) => (options.json ? printJson(record) : printAnswer(record, width)),
      });
    });
    const unanswered = tally.unanswered.map(outcomeJson);
    const done = { type: "done", ...tally.summary(seconds), unanswered };
    print(options.json ? JSON.stringify(done) : tally.sentence(seconds));
    if (!options.json) for (const text of tally.reasons()) printNote(text);
    const shortfall = tally.shortfall(expected);
    if (shortfall !== undefined) throw new UserError(shortfall);
    return 0;
  },
);

/** A short name means the stack's own member, also if a stack on another machine has the same name. */
async function fullNames(agent: Agent, stack: string, nodes: readonly string[]): Promise<string[]> {
  const members = withOwnership(await agent.rpc.members(), agent.all);
  const alive = members.filter(({ status }) => status === "alive");
  const own = alive.filter(({ isOwn = true }) => isOwn);
  return nodes.map((node) => {
    const member =
      alive.find(({ name }) => name === node) ??
      own.find(({ name }) => [shortNameOf(stack, name), withoutSuffix(name)].includes(node));
    if (member !== undefined) return member.name;
    throw new UserError(`--node must be the name of a member that is alive, but is "${node}".`);
  });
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
