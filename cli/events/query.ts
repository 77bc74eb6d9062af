/** Sends a query, and waits until its results are in. */
import { Relay, type Sent } from "../../lib/cluster/results/relay.ts";
import type { Engine } from "../../lib/docker/engine.ts";
import { poll } from "../../lib/system/poll.ts";
import type { Query, QueryRecord } from "../../lib/serf/messages.ts";
import type { SerfRpc } from "../../lib/serf/rpc.ts";
import { QueryTally } from "./queryTally.ts";
import type { Recipients } from "./recipients.ts";

/** Seconds for which Serf accepts responses by default: the longest handler, behind another one. The agent keeps a query that long. */
const longestWait = 600;

interface Waiting {
  /** Milliseconds that a query and its response may take on their way. */
  readonly deliveryTime: number;
  readonly onRecord: (record: QueryRecord) => void;
}

/**
 * Waits for the query's timeout if it has one. Otherwise it waits while a member that has no result yet runs a handler, since each
 * of those has a timeout of its own, and then for the delivery time.
 */
export async function runQuery(
  engine: Engine,
  rpc: SerfRpc,
  query: Query,
  recipients: Recipients,
  { deliveryTime, onRecord }: Waiting,
): Promise<{ tally: QueryTally; seconds: number }> {
  const tally = new QueryTally(recipients, query.nodes);
  const cannotAsk = (error: unknown) => {
    tally.giveUpAsking((error as Error).message);
    return undefined;
  };
  const relay = await Relay.open(engine, recipients.relay).catch(cannotAsk);
  let isWaiting = true;
  try {
    const start = Date.now();
    const [times, records] = await rpc.withLamportTime("query", () =>
      rpc.startQuery({ ...query, timeout: query.timeout ?? longestWait }),
    );
    const sent: Sent = { event: `query:${query.name}`, payload: query.payload, ...times };
    let hasSerfEnded = false;
    const readRecords = async () => {
      for await (const record of records) {
        if (!isWaiting) return;
        tally.add(record);
        onRecord(record);
      }
      hasSerfEnded = true;
    };
    let busyAt = start;
    const isOver = async () => {
      const isLastRound = hasSerfEnded || !isWaiting;
      const asked = tally.open;
      const replies = await relay?.ask(sent, asked).catch(cannotAsk);
      replies?.forEach((reply, index) => tally.addReply(asked[index]!.name, reply));
      if (replies?.some(({ Answer }) => Answer?.IsBusy)) busyAt = Date.now();
      const isQuiet = Date.now() - busyAt > deliveryTime;
      if (isLastRound) return true;
      // Without any handler the query may be for programs that respond through the RPC, as the balancers do.
      if (tally.isSettled) return tally.hasHandlers || tally.unanswered.length === 0 || isQuiet;
      return isQuiet && query.timeout === undefined;
    };
    const waiting = poll(isOver, { until: Boolean, interval: 100 });
    await Promise.race([waiting, readRecords().then(() => waiting)]);
    return { tally, seconds: (Date.now() - start) / 1000 };
  } finally {
    isWaiting = false;
    relay?.close();
  }
}
