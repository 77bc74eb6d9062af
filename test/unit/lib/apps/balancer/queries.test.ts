import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { awaitServers, drainServers } from "../../../../../lib/apps/balancer/queries.ts";
import {
  containerView,
  membersSeenBy,
  withAgent,
} from "../../../../../lib/cluster/membership/views.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

// The invariant: lost queries and responses delay a command, but do not change its result.

vi.mock(import("../../../../../lib/cluster/membership/views.ts"), { spy: true });
vi.mock(import("../../../../../lib/serf/open.ts"), () => ({
  readAgentFile: () => Promise.resolve("token"),
}));
vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (time: number) => Promise.resolve(void vi.setSystemTime(Date.now() + time)),
}));

beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"] }));
afterEach(() => void vi.useRealTimers());

const engine = new FakeEngine();
const view = containerView({ name: "seed", engine });
const request = { backend: "web", addresses: ["10.0.0.9"], timeout: 60 };
const seconds = () => Date.now() / 1000;

/**
 * Starts the clock, and a balancer for each list of fates, one for each query.
 *
 * @param doneAt the second at which the servers are up, or have no more requests.
 * @returns the second at which each balancer got its first command.
 */
function balancersWith(fates: string[][], doneAt: number): Map<string, number> {
  const names = fates.map((_, index) => `balancer-${index}`);
  const reachedAt = new Map<string, number>();
  let sent = 0;
  function* query({ payload, timeout }: { payload: Buffer; timeout: number }) {
    const command = JSON.parse(payload.toString().split(" ")[2]!) as {
      command: string;
      timeout: number;
    };
    const [start, turn] = [seconds(), sent++];
    const end = Math.min(Math.max(start, doneAt), start + command.timeout);
    const text = command.command === "await" && end < doneAt ? "it is down" : "";
    vi.setSystemTime(end * 1000);
    for (const [index, from] of names.entries()) {
      const fate = fates[index]![turn];
      if (fate === "query lost") continue;
      if (!reachedAt.has(from)) reachedAt.set(from, start);
      yield { type: "ack", from, payload: Buffer.from("") };
      if (fate !== "response lost") yield { type: "response", from, payload: Buffer.from(text) };
    }
    vi.setSystemTime((start + timeout) * 1000);
  }
  vi.setSystemTime(0);
  vi.mocked(withAgent).mockImplementation((_, work) => work({ query } as never));
  vi.mocked(membersSeenBy).mockResolvedValue(
    names.map((name) => ({ name, address: "", status: "alive", tags: { role: "balancer" } })),
  );
  return reachedAt;
}

/** Runs the check for up to four balancers, each with at most two losses in a row. */
async function withLosses(check: (fates: string[][], doneAt: number) => Promise<void>) {
  const random = randomNumbers(1);
  const below = (limit: number) => Math.floor(random() * limit);
  const loss = () => (below(2) === 0 ? "query lost" : "response lost");
  const untilAnswered = () => [...Array.from({ length: below(3) }, loss), "answered"];
  const fates = () => Array.from({ length: 20 }, untilAnswered).flat();
  for (let round = 0; round < 100; round++) {
    await check(Array.from({ length: 1 + below(4) }, fates), below(30));
  }
}

test("servers count as up once they are, and no earlier", () =>
  withLosses(async (fates, upAt) => {
    balancersWith(fates, upAt);
    expect(await awaitServers(engine, view, request)).toEqual(new Map());
    expect(seconds()).toBeGreaterThanOrEqual(upAt);
  }));

test("servers that stay down are reported with each balancer's reason, after the timeout", () =>
  withLosses(async (fates) => {
    balancersWith(fates, Infinity);
    const failures = await awaitServers(engine, view, request);
    expect([...failures.values()]).toEqual(fates.map(() => "it is down"));
    expect(seconds()).toBeGreaterThanOrEqual(request.timeout);
  }));

test("a drain reaches every balancer within seconds, and waits for the open requests", () =>
  withLosses(async (fates, idleAt) => {
    const reachedAt = balancersWith(fates, idleAt);
    await drainServers(engine, view, request);
    expect([...reachedAt.values()].filter((second) => second <= 10)).toHaveLength(fates.length);
    expect(seconds()).toBeGreaterThanOrEqual(idleAt);
  }));

test("a balancer that only acknowledges is named", async () => {
  balancersWith([[], Array<string>(100).fill("response lost")], 0);
  expect([...(await awaitServers(engine, view, request))]).toEqual([
    ["balancer-1", "does not answer"],
  ]);
});
