import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  type ConvergenceInput,
  waitForCluster,
} from "../../../../../../lib/cluster/membership/convergence.ts";
import { closeViews, containerView } from "../../../../../../lib/cluster/membership/views.ts";
import type { Member } from "../../../../../../lib/serf/members.ts";
import { labels } from "../../../../support/cluster.ts";
import { skipWaits } from "../../../../support/clock.ts";
import { type FakeContainer, FakeEngine } from "../../../../support/fakeEngine.ts";
import { memberIn, runAgent } from "../../../../support/fakeMembers.ts";

const network = "serf-test";
let [a, b] = [new FakeEngine("a"), new FakeEngine("b")];
let seed: FakeContainer;
let joiner: FakeContainer;

/** All agents that are on the network see each other. */
const connected = (): Member[] =>
  [...a.containers, ...b.containers].filter(({ addresses }) => network in addresses).map(memberIn);

function addMember(engine: FakeEngine, role: string, address: string): FakeContainer {
  engine.addNetwork(network);
  const container = engine.addContainer(role, {
    labels: { ...labels, "serf.role": role },
    addresses: { [network]: address },
  });
  runAgent(container, connected);
  return container;
}

beforeEach(() => {
  [a, b] = [new FakeEngine("a"), new FakeEngine("b")];
  seed = addMember(a, "seed", "10.9.0.2");
  joiner = addMember(b, "joiner", "10.9.0.3");
  skipWaits();
});

afterEach(async () => {
  await closeViews();
  vi.restoreAllMocks();
});

const wait = (members = [seed, joiner], more: Partial<ConvergenceInput> = {}) =>
  waitForCluster({
    expected: members.map(memberIn),
    views: [containerView({ name: "seed", engine: a })],
    engines: [a, b],
    network,
    labels,
    profile: "lan",
    timeout: 20,
    ...more,
  });

test("a cluster has formed when all members see each other", async () => {
  expect(await wait()).toMatchObject([{ name: "joiner" }, { name: "seed" }]);
});

test("the seed joins the others only once if it has not yet heard of a member", async () => {
  const late = addMember(a, "host", "10.9.0.4");
  const joined = () => agent.requests.flatMap(({ body }) => (body["Existing"] ?? []) as string[]);
  const isKnown = () => joined().includes("10.9.0.4:7946");
  const agent = runAgent(seed, () => [seed, joiner, ...(isKnown() ? [late] : [])].map(memberIn));
  expect(await wait([seed, joiner, late])).toHaveLength(3);
  expect(joined().filter((address) => address.startsWith("10.9.0.3"))).toHaveLength(1);
});

test("a member on an engine that is being removed is allowed for, but no other", async () => {
  expect(await wait([seed], { engines: [a], leaving: ["joiner"] })).toMatchObject([
    { name: "seed" },
  ]);
  await expect(wait([seed], { engines: [a] })).rejects.toThrow(
    /seed +joiner +10\.9\.0\.3 +unexpected/,
  );
});

test("a cluster has not formed while a member on another engine does not see the seed", async () => {
  const agent = runAgent(joiner, () => [memberIn(joiner)]);
  await expect(wait()).rejects.toThrow(/within 20 s .*\njoiner +seed +10\.9\.0\.2 +missing/s);
  expect(agent.commands).toContain("join");
});

test("a member that the seed sees as leaving announces itself again, since nothing else ends that status", async () => {
  const agent = runAgent(joiner, connected);
  const status = () => (agent.commands.includes("join") ? "alive" : "leaving");
  runAgent(seed, () => [memberIn(seed), { ...memberIn(joiner), status: status() }]);
  expect(await wait()).toHaveLength(2);
  const joins = agent.requests.filter(({ command }) => command === "join");
  expect(joins).toMatchObject([{ body: { Existing: ["10.9.0.2:7946"] } }]);
});

test("the error has the log of a member that has exited, from its engine", async () => {
  Object.assign(joiner, { state: "exited", log: "no such tag\n" });
  await expect(wait()).rejects.toThrow(/seed +joiner +10\.9\.0\.3 +failed.*no such tag/s);
});

test.each([
  [3, /^The cluster cannot form.*restarted 3 times.*forbids signals/s],
  [1, /has not formed within 20 s/],
])(
  "a seed that is at restart %i ends the wait early only in a crash loop",
  async (restarts, error) => {
    Object.assign(seed, { state: "restarting", restarts, log: "this host forbids signals\n" });
    await expect(wait()).rejects.toThrow(error);
  },
);

test("another container that has joined is disconnected on its engine, and keeps running", async () => {
  vi.spyOn(console, "error").mockReturnValue();
  const stranger = b.addContainer("stranger", { addresses: { [network]: "10.9.0.200" } });
  expect(await wait()).toHaveLength(2);
  expect([stranger.addresses, stranger.state]).toEqual([{}, "running"]);
});
