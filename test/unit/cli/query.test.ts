import { invoke } from "../../support/invoke.ts";
import { createInterface } from "node:readline";
import { afterEach, expect, test, vi } from "vitest";
import "../../../cli/query.ts";
import type { Addressee, Reply, Run } from "../../../lib/cluster/results/relay.ts";
import type { Member } from "../../../lib/serf/members.ts";
import { randomNumbers } from "../../support/random.ts";
import { labels } from "../support/cluster.ts";
import { FakeEngine } from "../support/fakeEngine.ts";
import { runAgent } from "../support/fakeMembers.ts";

// Each round of the command takes a second of a simulated clock.
vi.mock(import("../../../lib/system/run.ts"), async (original) => ({
  ...(await original()),
  pause: async <T>() => {
    await new Promise((resolve) => setTimeout(resolve, 1));
    vi.setSystemTime(Date.now() + 1000);
    return undefined as T;
  },
}));

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** Members of the group `off` have no handler for the query. */
interface Simulated {
  readonly group: "web" | "db" | "off";
  /** Serf has forgotten a `missing` member. Default: alive. */
  readonly status?: "alive" | "failed" | "left" | "missing";
  /** `responds, and fails` takes two handlers. Default: responds. */
  readonly end?: "responds" | "fails" | "prints nothing" | "responds, and fails" | "never gets it";
  /** The seconds behind other handlers, and those of its own. Default: 0. */
  readonly queued?: number;
  readonly runs?: number;
  /** Whether a failed `up` has added it, so that only its container has its group. Default: no. */
  readonly isUnrecorded?: boolean;
}

const nameOf = ({ group }: Simulated, index: number) => `serf-test-${group}-${index + 1}`;

/** Sends the query `ask` through a seed that has no handler. */
async function query(members: readonly Simulated[], args: string[], guests: string[] = []) {
  vi.setSystemTime(0);
  const byName = new Map(members.map((member, index) => [nameOf(member, index), member]));
  const listed = [
    ...["serf-test-seed", ...guests].map((name) => ({ name, status: "alive", role: "seed" })),
    ...[...byName].map(([name, { status = "alive", group }]) => ({ name, status, role: group })),
  ].filter(({ status }) => status !== "missing");
  const engine = new FakeEngine();
  const seed = engine.addContainer("serf-test-seed", {
    labels: { ...labels, "serf.role": "seed" },
  });
  const config = (events: string) => JSON.stringify({ event_handlers: [`${events}=handle a 5`] });
  const agent = runAgent(seed, () => [], {
    "/etc/serf/config/web.json": config("user:x,query:ask"),
    "/etc/serf/config/db.json": config("query"),
    "/etc/serf/config/off.json": config("user:ask,query:asking"),
  });
  agent.on["members-filtered"] = ({ answer, body }) => {
    const { role: filter = "" } = body["Tags"] as Member["tags"];
    const Members = listed
      .filter(({ role }) => new RegExp(filter).test(role))
      .map(({ name, status, role }) => ({ Name: name, Status: status, Tags: { role } }));
    answer("", { Members });
  };
  agent.on["stats"] = ({ answer }) => answer("", { serf: { query_time: "1" } });
  let record: (fields: object) => void;
  let timeout = 0;
  agent.on["query"] = ({ answer, body }) => {
    answer("");
    [record, timeout] = [(fields) => answer("", fields), Number(body["Timeout"]) / 1e6];
  };
  const reply = ({ name }: Addressee): Reply => {
    const { group = "off", end = "responds", queued = 0, runs = 0 } = byName.get(name) ?? {};
    const seconds = Date.now() / 1000;
    const run = (State: Run["State"], Size = 0, Handler = "a"): Run => ({
      Handler,
      State,
      Size,
      ExitCode: 1,
      Seconds: runs,
      Output: null,
    });
    const answer = (Runs: Run[], IsBusy: boolean, Handlers = ["a"]) => ({
      Answer: { Handlers, Runs, IsBusy, HasLater: false, ResponseLimit: 0 },
      Error: "",
    });
    if (group === "off") return answer([], false, []);
    if (end === "never gets it" || seconds < queued) return answer([], seconds < queued);
    if (seconds < queued + runs) return answer([run("running")], true);
    if (end === "fails") return answer([run("failed")], false);
    if (end === "prints nothing") return answer([run("succeeded")], false);
    if (Date.now() <= timeout)
      record({ Type: "response", From: name, Payload: Buffer.from("yes") });
    const second = end === "responds" ? [] : [run("failed", 0, "b")];
    return answer([run("succeeded", 3), ...second], false);
  };
  const serveRpc = seed.serve!;
  seed.serve = (command, stdio) => {
    if (command[1] !== "results") {
      serveRpc(command, stdio);
      return;
    }
    stdio.write("tunnel: connected\n");
    const lines = createInterface({ input: stdio }).on("error", () => undefined);
    lines.on("line", (line) => {
      const replies = (JSON.parse(line) as { members: Addressee[] }).members.map(reply);
      if (Date.now() >= timeout) record({ Type: "done" });
      setTimeout(() => stdio.write(`${JSON.stringify(replies)}\n`), 1);
    });
  };
  const expected = [...byName].flatMap(([name, { group, isUnrecorded }]) => {
    if (!isUnrecorded) return { name, tags: { role: group } };
    engine.addContainer(name, {
      labels: { ...labels, "serf.role": "joiner", "serf.group": group },
      state: "exited",
    });
    return [];
  });
  const type = "command:local:Command";
  const outputs = { stdin: JSON.stringify({ expected }) };
  const urn = `urn:pulumi:test::serf::serf:cluster:Convergence$${type}::convergence`;
  const resources = [{ type, urn, outputs }];
  const printed = vi.spyOn(console, "log").mockClear().mockReturnValue();
  const error = await invoke("query", ["ask", "--json", ...args], { engines: [engine], resources })
    .then(() => undefined)
    .catch((error: unknown) => (error as Error).message);
  const done = JSON.parse(String(printed.mock.lastCall?.[0] ?? "{}")) as {
    answered: number;
    members: number;
    seconds: number;
    unanswered: { member: string; reason: string }[];
  };
  return { error, ...done };
}

test.for([
  ["db", ["--tag", "role=web"], true],
  ["off", [], true],
  ["web", ["--tag", "role=web"], false],
] as const)(
  "beside a member of %s that has never joined, --expect all %j passes: %s",
  async ([group, filter, passes]) => {
    const members = [{ group: "web" }, { group, status: "missing", isUnrecorded: true }] as const;
    const { error } = await query(members, ["--expect", "all", ...filter]);
    expect(error === undefined, error).toBe(passes);
  },
);

test("--expect all passes exactly if each matching member with a handler has answered, and ends with the last result", async () => {
  for (let seed = 0; seed < 60; seed++) {
    const random = randomNumbers(seed);
    const pick = <const T>(...items: T[]) => items[Math.floor(random() * items.length)]!;
    const rarely = <const T>(...items: T[]) => (random() < 0.25 ? pick(...items) : undefined);
    const others = Array.from(
      { length: pick(1, 2, 3) },
      () =>
        ({
          group: pick("web", "db", "off"),
          status: rarely("failed", "left", "missing") ?? "alive",
          end: rarely("fails", "prints nothing", "responds, and fails") ?? "responds",
          queued: pick(0, 0, 7),
          runs: pick(0, 2, 12),
        }) satisfies Simulated,
    );
    const members: Simulated[] = [{ group: "web" }, ...others];
    const filter = pick<string>("", "web", "web|off");
    const result = await query(members, [
      "--expect=all",
      ...(filter ? [`--tag=role=${filter}`] : []),
    ]);

    const counts = ({ group }: Simulated) => group === "web" || (group === "db" && !filter);
    const isAlive = ({ status = "alive" }: Simulated) => status === "alive";
    const missed = members.flatMap((member, index) =>
      counts(member) && (!isAlive(member) || (member.end ?? "responds") !== "responds")
        ? nameOf(member, index)
        : [],
    );
    const context = `seed ${seed}`;
    expect(result.unanswered.map(({ member }) => member).sort(), context).toEqual(missed.sort());
    expect(result.members, context).toBe(members.filter(counts).length);
    expect(result.error === undefined, context).toBe(missed.length === 0);
    const ends = members
      .filter(counts)
      .filter(isAlive)
      .map(({ queued = 0, runs = 0 }) => queued + runs);
    expect(result.seconds, context).toBeLessThanOrEqual(Math.max(...ends) + 1);
  }
}, 60_000);

test.each([
  [
    "waits behind other handlers",
    { queued: 100 },
    ["--timeout=5"],
    "handler a has not started yet",
  ],
  ["has not got it", { end: "never gets it" }, [], "handler a has not started yet"],
  ["is down", { status: "failed" }, [], "its status in Serf is failed"],
] as const)("the query may still run on a member that %s", async (_, member, args, reason) => {
  const { unanswered, seconds } = await query([{ group: "web", ...member }], [...args]);
  expect(unanswered).toMatchObject([{ reason: `${reason}; the query may still run there` }]);
  expect(seconds).toBeLessThan(8);
});

test("a guest is awaited for Serf's usual time, and required only by its name", async () => {
  const ask = (...args: string[]) =>
    query([{ group: "web" }], ["--expect=all", ...args], ["laptop"]);
  expect(await ask()).toMatchObject({ error: undefined, answered: 1, members: 2, seconds: 4 });
  expect((await ask("--node=laptop", "--node=web-1")).error).toBe(
    "1 answered, --expect all requires 2; no answer from laptop.",
  );
});

test("a query that nobody handles does not meet any expectation", async () => {
  expect(await query([{ group: "off" }], ["--expect=all", "--timeout=100"])).toMatchObject({
    error: "0 answered, --expect all requires 2; no answer from serf-test-off-1, serf-test-seed.",
    unanswered: [{ status: "no handler" }, { status: "no handler" }],
    seconds: 4,
  });
});

test("--expect with a number counts the answers", async () => {
  const members = [{ group: "web" }, { group: "web", end: "fails" }] as const;
  expect((await query(members, ["--expect=1"])).error).toBeUndefined();
  expect((await query(members, ["--expect=2"])).error).toBe(
    "1 answered, --expect 2 requires 2; no answer from serf-test-web-2.",
  );
});
