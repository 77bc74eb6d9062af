import { invoke } from "../../../support/invoke.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import "../../../../cli/event.ts";
import "../../../../cli/members.ts";
import "../../../../cli/query.ts";
import { clusterEvents, eventJson } from "../../../../cli/events/events.ts";
import { UserError } from "../../../../lib/system/errors.ts";
import type { QueryRecord } from "../../../../lib/serf/messages.ts";
import { docker } from "../../../support/docker.ts";
import { expectNoTunnels } from "../../support/agents.ts";
import { ClusterBed } from "./bed.ts";

// The commands that talk to agents, in this process. `long/events.test.ts` runs them as a user does. The tests run in order.

const config = { subnet: "172.31.126.0/24", gossipPort: 18_951, rpcPort: 18_952, joiners: 2 };
const bed = new ClusterBed("e2e-queries", config);
const { engine, stack } = bed;
const { seed, host } = bed.names;
const joiner = (index: number) => bed.named(`joiner-${index}`);
const containers = [seed, joiner(1), joiner(2)];

/** Runs a command that must succeed, and returns its output. */
async function succeed(name: string, ...args: string[]): Promise<string> {
  const printed = vi.spyOn(console, "log").mockReturnValue();
  try {
    expect(await invoke(name, args, { stack, engines: [engine] })).toBe(0);
    return printed.mock.calls.map(([line]) => `${String(line)}\n`).join("");
  } finally {
    printed.mockRestore();
  }
}

/** Runs a command that must fail with an error for the user, and returns its message. */
async function refuse(name: string, ...args: string[]): Promise<string> {
  const error = await succeed(name, ...args).catch((error: unknown) => error);
  expect(error).toBeInstanceOf(UserError);
  return (error as UserError).message;
}

const wait = { timeout: 90_000, interval: 100 };

/** Follows the events as `monitor --json` does. Returns when they come from the seed. */
async function monitor() {
  const [lines, notes]: [unknown[], string[]] = [[], []];
  const abort = new AbortController();
  const following = (async () => {
    const events = clusterEvents(engine, stack, abort.signal, (note) => notes.push(note));
    for await (const event of events) lines.push(JSON.parse(eventJson(event, new Date())));
  })();
  const stop = () => {
    abort.abort();
    return following;
  };
  onTestFinished(stop);
  const says = (text: string) => expect.poll(() => notes.join("\n"), wait).toContain(text);
  const sees = (event: object) =>
    expect.poll(() => lines, wait).toContainEqual(expect.objectContaining(event));
  await says(`Events as ${seed} sees them:`);
  return { says, sees, stop };
}

const about = (type: string, name: string) => ({
  type,
  members: expect.arrayContaining([expect.objectContaining({ name })]) as unknown,
});

test("a query is answered by members with a handler, and --expect counts them", async () => {
  const { sees } = await monitor();
  const output = await succeed("query", "load", "--expect", "3");
  for (const name of containers) expect(output).toMatch(new RegExp(`^${name} +load \\d`, "m"));
  // The host agent has no handler, so nobody waits for its answer.
  expect(output).toMatch(/\n3 of 3 members answered in \d\.\d\d s, \d acknowledged\.\n$/);
  await sees({ type: "query", name: "load" });

  const args = ["load", "--timeout", "10"];
  await succeed("query", ...args, "--expect", "all");
  expect(await refuse("query", ...args, "--expect", "4")).toContain(
    "3 answered, --expect 4 requires 4",
  );
});

test("a query returns when all addressed members have responded", async () => {
  const args = ["load", "--timeout", "30", "--expect", "all", "--json"];
  const byTag = await succeed("query", ...args, "--tag", "role=join.*");
  const records = byTag
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as QueryRecord & { seconds?: number });
  const answers = records.filter(({ type }) => type === "response");
  expect(answers.map(({ from }) => from).sort()).toEqual([joiner(1), joiner(2)]);
  expect(records.at(-1)).toMatchObject({ type: "done", answered: 2, members: 2 });
  expect(records.at(-1)!.seconds).toBeLessThan(10);

  const byName = await succeed("query", ...args, "--node", seed, "--node", "joiner-2");
  expect(byName).toMatch(/"answered":2,"members":2/);
  expect(await refuse("query", ...args, "--tag", "role=(")).toMatch(
    /may not be able to parse a regular expression .*: --tag role=\(/,
  );
  await expectNoTunnels(containers);
});

test("members can be chosen by tag and status", async () => {
  const output = await succeed("members", "--tag", "role=seed|host");
  expect(output.match(/^serf-\S+/gm)).toEqual([host, seed]);
  const withStatus = async (status: string): Promise<unknown> =>
    JSON.parse(await succeed("members", "--status", status, "--json"));
  expect(await withStatus("failed")).toEqual([]);
  expect(await withStatus("alive")).toHaveLength(4);
});

test.each([
  ["a long event", "event", ["x", "y".repeat(500)], "The event takes 539 bytes, Serf allows 512: "],
  ["a long query", "query", ["x", "y".repeat(1000)], "The query takes "],
  ["half of a tag's value", "query", ["load", "--tag", "role=join"], "No alive member matches "],
  [
    "an unknown member",
    "query",
    ["load", "--node", "x"],
    '--node must be the name of a member that is alive, but is "x"',
  ],
])("%s is refused with a message", async (_, name, args, beginning) => {
  const message = await refuse(name, ...args);
  expect(message).toMatch(/^.*\.$/);
  expect(message.slice(0, beginning.length)).toBe(beginning);
});

test("Serf accepts the longest event that is allowed", async () => {
  expect(await succeed("event", "x", "y".repeat(473))).toContain("(473 bytes) was sent");
});

test("monitor sees a member leave, come back and fail", async () => {
  const { sees } = await monitor();
  await docker(["stop", joiner(2)], 60_000);
  await sees({
    type: "member-leave",
    members: [{ name: joiner(2), address: "172.31.126.4", tags: { role: "joiner" } }],
  });
  await docker(["start", joiner(2)]);
  await sees(about("member-join", joiner(2)));
  await docker(["kill", joiner(2)]);
  await sees(about("member-failed", joiner(2)));
  await docker(["start", joiner(2)]);
  await bed.up();
});

test("monitor continues with another agent when its own is restarted", async () => {
  const { says, sees, stop } = await monitor();
  await docker(["restart", seed], 60_000);
  await says(`The agent of ${seed} closed the connection.`);
  await says(`Events as ${joiner(1)} sees them:`);
  await sees(about("member-join", seed));
  await succeed("event", "--no-coalesce", "afterwards");
  await sees({ type: "user", name: "afterwards" });
  await stop();
  await expectNoTunnels(containers);
});
