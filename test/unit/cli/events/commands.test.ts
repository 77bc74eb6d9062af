import { invoke } from "../../../support/invoke.ts";
import { createInterface } from "node:readline";
import { afterEach, expect, test, vi } from "vitest";
import "../../../../cli/event.ts";
import "../../../../cli/query.ts";
import type { Addressee, Reply, Run } from "../../../../lib/cluster/results/relay.ts";
import type { Member } from "../../../../lib/serf/members.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { runAgent } from "../../support/fakeMembers.ts";

afterEach(() => vi.restoreAllMocks());

const ran = (State: Run["State"], more: Partial<Run> = {}): Run => ({
  Handler: "a",
  State,
  ExitCode: 0,
  Seconds: 5,
  Size: 0,
  Output: null,
  ...more,
});

const answer = (Runs: Run[], more: Partial<NonNullable<Reply["Answer"]>> = {}): Reply => ({
  Answer: { Handlers: ["a"], Runs, HasLater: false, ResponseLimit: 0, ...more },
  Error: "",
});

const [succeeded, noHandler] = [answer([ran("succeeded")]), answer([], { Handlers: null })];
const silence = (Error: string): Reply => ({ Answer: null, Error });
const base64 = (text: string) => Buffer.from(text).toString("base64");

/**
 * A seed whose relay gets these replies from it, one for each request; the last one repeats. Other members succeed.
 *
 * @param others what Serf lists besides the seed. Default: no other member.
 */
function cluster(replies: readonly Reply[], others: Record<string, Member["status"]> = {}) {
  const engine = new FakeEngine();
  const seed = engine.addContainer("serf-test-seed", {
    labels: { ...labels, "serf.role": "seed" },
  });
  const statuses = Object.entries({ [seed.name]: "alive", ...others } as const);
  const agent = runAgent(seed, () =>
    statuses.map(([name, status]) => ({ name, status, address: "10.0.0.9", tags: {} })),
  );
  let clock = 7;
  agent.on["stats"] = ({ answer }) =>
    answer("", { serf: { event_time: `${clock}`, query_time: `${clock}` } });
  agent.on["event"] = ({ answer }) => {
    clock++;
    answer("");
  };
  agent.on["query"] = ({ answer }) => {
    clock++;
    answer("");
    answer("", { Type: "done" });
  };
  const requests: { members: Addressee[] }[] = [];
  const serveRpc = seed.serve!;
  seed.serve = (command, stdio) => {
    if (command[1] !== "results") {
      serveRpc(command, stdio);
      return;
    }
    if (replies.length === 0) return void stdio.end();
    stdio.write("tunnel: connected\n");
    const lines = createInterface({ input: stdio }).on("error", () => undefined);
    lines.on("line", (line) => {
      const reply = replies[requests.length] ?? replies.at(-1);
      requests.push(JSON.parse(line) as (typeof requests)[number]);
      const all = requests
        .at(-1)!
        .members.map(({ name }) => (name === seed.name ? reply : succeeded));
      stdio.write(`${JSON.stringify(all)}\n`);
    });
  };
  const run = async (name: string, ...args: string[]) => {
    const spies = (["log", "error"] as const).map((kind) =>
      vi.spyOn(console, kind).mockReturnValue(),
    );
    const config = { guests: ["serf-test-guest"] };
    const code = await invoke(name, args, { engines: [engine], config });
    const [stdout = "", stderr = ""] = spies.map(({ mock }) => mock.calls.join("\n"));
    return { code, stdout, stderr };
  };
  return { engine, agent, requests, run };
}

const twoHandlers = { Handlers: ["a", "b"] };

test.each([
  ["succeeded", 0, [answer([]), silence("i/o timeout"), answer([ran("running")]), succeeded]],
  ["succeeded", 0, [answer([], { HasLater: true }), succeeded]],
  ["no handler", 1, [noHandler]],
  [
    "failed: handler b exited with code 3",
    1,
    [
      answer([ran("succeeded")], twoHandlers),
      answer([ran("succeeded"), ran("failed", { Handler: "b", ExitCode: 3 })], twoHandlers),
    ],
  ],
  ["timed out: handler a was stopped after 5 s", 1, [answer([ran("timed out")])]],
  ["no answer: handler a skipped it as a past event", 1, [answer([ran("skipped")])]],
  ["no answer: it has stopped, or runs an earlier version", 1, [silence("connection refused")]],
])("--wait ends with %j and exit code %i", async (text, code, replies) => {
  const { run, requests } = cluster(replies);
  const result = await run("event", "deploy", "v2", "--wait");
  expect(result.stdout).toContain(`\nserf-test-seed  ${text}`);
  expect(result.code).toBe(code);
  expect(requests).toHaveLength(replies.length);
  expect(requests[0]).toMatchObject({
    event: "user:deploy",
    payload: base64("v2"),
    from: 7,
    to: 8,
  });
});

test.each([
  ["no answer: handler b has not started", [answer([ran("succeeded")], twoHandlers)]],
  ["no answer: handler a is still running", [answer([ran("running")]), silence("i/o timeout")]],
  ["no answer: it cannot be reached (i/o timeout)", [silence("i/o timeout")]],
  ["superseded: ", [answer([], { HasLater: true })]],
])("at its timeout, --wait fails with %j", async (text, replies) => {
  const { code, stdout } = await cluster(replies).run("event", "deploy", "--wait", "--timeout=0.3");
  expect(stdout).toContain(`\nserf-test-seed  ${text}`);
  expect(code).toBe(1);
});

test("members without a handler, guests and members that are gone for good do not fail an event", async () => {
  const { code, stdout } = await cluster([noHandler], {
    "serf-test-web-1": "alive",
    "serf-test-web-2": "left",
    "serf-test-host": "alive",
    "serf-test-guest": "alive",
    laptop: "alive",
  }).run("event", "deploy", "--wait", "--json");
  expect(JSON.parse(stdout)).toEqual({
    succeeded: true,
    members: [
      { member: "serf-test-host", status: "no handler", handlers: [] },
      { member: "serf-test-seed", status: "no handler", handlers: [] },
      {
        member: "serf-test-web-1",
        status: "succeeded",
        handlers: [{ name: "a", status: "succeeded" }],
      },
    ],
    notAsked: ["laptop", "serf-test-guest"],
  });
  expect(code).toBe(0);
});

test("members that are down are listed, and fail an event", async () => {
  const { engine, run } = cluster([succeeded], {
    "serf-test-a": "failed",
    "serf-test-host": "left",
  });
  engine.addContainer("serf-test-b", { labels: { ...labels, "serf.role": "joiner" } });
  engine.addContainer("serf-test-host", {
    labels: { ...labels, "serf.role": "host" },
    state: "exited",
  });
  const { code, stdout } = await run("event", "deploy", "--wait");
  expect(stdout.split("\n").slice(1)).toEqual([
    "serf-test-a     no answer: its status in Serf is failed",
    "serf-test-b     no answer: its status in Serf is missing",
    "serf-test-host  no answer: its container is not running",
    "serf-test-seed  succeeded",
    "Members: 4, no answer: 3, succeeded: 1.",
  ]);
  expect(code).toBe(1);
});

test("a handler's output cannot pass for a result, or control the terminal", async () => {
  const Output = base64("x\nserf-test-web  succeeded\u001b[2J");
  const { stdout } = await cluster([answer([ran("failed", { Output })])]).run(
    "event",
    "x",
    "--wait",
  );
  expect(stdout).toContain("\n  x\n  serf-test-web  succeeded\\u001b[2J\n");
});

test("nothing is sent if its results cannot be collected, or an option lacks --wait", async () => {
  const { run, agent } = cluster([]);
  await expect(run("event", "deploy", "--wait")).rejects.toThrow(/^Nothing was sent, because /);
  await expect(run("event", "deploy", "--json")).rejects.toThrow("need --wait");
  expect(agent.commands).not.toContain("event");
});

test.each([
  ["printed nothing", [succeeded]],
  [
    "at least 1000 bytes, but a response can have 1024",
    [answer([ran("succeeded", { Size: 1000 })])],
  ],
  [
    "took 5.0 s, and its response was late or lost",
    [answer([ran("succeeded", { Size: 1000 })], { ResponseLimit: 2000 })],
  ],
  ["handler a is still running", [answer([ran("running")])]],
  ["could not be asked why", []],
])("a query without an answer says %j, and succeeds as ever", async (text, replies) => {
  const { code, stdout, stderr } = await cluster(replies, { laptop: "alive" }).run("query", "ask");
  expect(stdout).toMatch(/^0 of 2 members answered[^\n]*$/);
  expect(stderr).toMatch(new RegExp(`serf-test-seed: .*${text}`));
  expect(stderr).toContain("laptop");
  expect(code).toBe(0);
});
