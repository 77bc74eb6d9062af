import { createInterface } from "node:readline";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  type MemberEventsInput,
  sendEvents,
  type SentEvents,
} from "../../../../../lib/cluster/events/send.ts";
import { EventStates } from "../../../../../lib/cluster/events/states.ts";
import { closeViews } from "../../../../../lib/cluster/membership/views.ts";
import { askTasks, differencesIn } from "../../../../../lib/cluster/observe/differences.ts";
import type { Addressee, EventState, Request } from "../../../../../lib/cluster/results/relay.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

beforeEach(() => void vi.spyOn(console, "error").mockReturnValue());

afterEach(async () => {
  await closeViews();
  vi.restoreAllMocks();
});

const succeeded = { Outdated: "", Due: "", Failure: "", HasBegun: true };
const undone = { ...succeeded, Outdated: "deploy", Payload: "hotfix", WasSent: true };
const failed = {
  ...succeeded,
  Due: "deploy",
  Failure: "handler run has failed: exit code 3: no\nsuch",
};

const alive = (name: string) =>
  ({ name, address: "10.9.0.9", status: "alive", tags: { role: name.split("-")[0]! } }) as const;

/** Members on a fake engine. */
class Stack {
  /** What each member answers; null if it does not. */
  states: Record<string, EventState | null> = {
    "web-1": succeeded,
    "web-2": succeeded,
    "db-1": null,
  };
  /** The requests and the gossiped events. */
  log: string[] = [];
  openRelays = 0;
  /** The members in the cluster that are not declared. */
  undeclared: string[] = [];
  input: Partial<MemberEventsInput> = {};
  onRequest: (request: Request & { members: Addressee[] }) => unknown = () => undefined;
  readonly engine = new FakeEngine();
  #sent: SentEvents = {};

  constructor() {
    const seed = this.addRelay("seed");
    const serveResults = seed.serve!;
    const agent = runAgent(seed, () =>
      [...Object.keys(this.states), ...this.undeclared].map(alive),
    );
    agent.on["stats"] = ({ answer }) => answer("", { serf: { event_time: "7" } });
    agent.on["event"] = ({ answer, body }) => {
      this.log.push(
        `${String(body["Name"])} ${Buffer.from(body["Payload"] as Uint8Array).toString()}`,
      );
      answer("");
    };
    const serveRpc = seed.serve!;
    seed.serve = (command, stdio) =>
      (command[1] === "results" ? serveResults : serveRpc)(command, stdio);
  }

  addRelay(container: string) {
    const relay = this.engine.addContainer(container, {});
    relay.serve = (_, stdio) => {
      this.openRelays++;
      stdio.on("close", () => this.openRelays--).on("end", () => stdio.destroy());
      stdio.write("tunnel: connected\n");
      const lines = createInterface({ input: stdio }).on("error", () => undefined);
      lines.on("line", (line) => {
        const request = JSON.parse(line) as Request & { members: Addressee[] };
        const names = request.members.map(({ name }) => name);
        if (request.action === "skip")
          this.log.push(`${names.join()} skip ${request.event!} at ${request.from!}`);
        this.onRequest(request);
        const answers = names.map((name) => this.states[name] && { Declared: this.states[name] });
        stdio.write(`${JSON.stringify(answers.map((Answer) => ({ Answer, Error: "" })))}\n`);
      });
    };
    return relay;
  }

  /** The group web has a handler for `deploy`. */
  async up(...declared: string[]): Promise<string[]> {
    const events = declared.map((text) => {
      const [name = "", payload = ""] = text.split(" ");
      return { name, payload, coalesce: false };
    });
    const handled = events
      .filter(({ name }) => name === "deploy")
      .map(({ name, payload }) => ({ name, payload, handlers: { run: 5 } }));
    const groups = [{ group: "web", events: handled }];
    const members = Object.keys(this.states).map((name) => ({
      name,
      group: name.split("-")[0]!,
      address: "",
    }));
    const sender = { kind: "container", name: "seed", engine: undefined } as const;
    this.log = [];
    const place = { others: ["guest-*"], engines: [], labels };
    const input = {
      events,
      groups,
      members,
      sender,
      timeout: 0.3,
      revision: "",
      ...place,
      ...this.input,
    };
    this.#sent = await sendEvents(this.engine, input, this.#sent);
    return this.log;
  }
}

test("only new and changed events go to the others, and the members skip them", async () => {
  const stack = new Stack();
  const skip = "web-1,web-2 skip user:deploy at 7";
  expect(await stack.up("deploy 1", "note a")).toEqual([skip, "deploy 1", "note a"]);
  expect(await stack.up("deploy 1", "note a")).toEqual([]);
  expect(await stack.up("deploy 1", "note b")).toEqual(["note b"]);
  expect(await stack.up("deploy 0", "deploy 1")).toEqual([skip, "deploy 0", skip, "deploy 1"]);
});

test.each([
  [failed, "for the event deploy, its handler run has failed: exit code 3: no\\nsuch"],
  [
    { ...succeeded, Outdated: "deploy", Payload: "1" },
    "it has not got the event deploy of the last `up`, and still has 1",
  ],
  [{ ...succeeded, Due: "deploy" }, "it has not finished the event deploy"],
  [undone, 'a sent event deploy with the payload "hotfix" has undone the declared one'],
  [null, "it does not say whether it has run the declared events"],
])("a member with %j fails the up before anything is sent, and is drift", async (state, reason) => {
  const stack = new Stack();
  stack.states["web-2"] = state;
  await expect(stack.up("deploy 1", "note a")).rejects.toThrow(
    "The declared events have not succeeded on 1 of the 2 members with a handler for them. " +
      `The next \`up\` runs them again there.\nweb-2: ${reason}.`,
  );
  expect(stack.log).toEqual([]);
  const view = { kind: "container", name: "seed", engine: stack.engine } as const;
  const members = Object.keys(stack.states).map(alive);
  const found = differencesIn(await askTasks(view, members, [{ group: "web", hasEvents: true }]));
  expect(found).toMatchObject([{ member: "web-2", reason }]);
});

test("the members compare their events with the declared ones, whatever their files say", async () => {
  const stack = new Stack();
  const payloads = new Set<string | undefined>();
  stack.onRequest = ({ members }) =>
    members.map(({ events }) => payloads.add(events?.[0]?.payload));
  await stack.up("deploy 2");
  expect([...payloads]).toEqual(["2"]);
});

test("members that are about to be removed skip a changed event, and guests do not", async () => {
  const stack = new Stack();
  stack.undeclared = ["web-3", "guest-1"];
  stack.engine.addContainer("old-1", { labels: { ...labels, "serf.role": "joiner" } });
  expect(await stack.up("deploy 2")).toEqual([
    "web-1,web-2,old-1,web-3 skip user:deploy at 7",
    "deploy 2",
  ]);
});

test.each([1, "auto"] as const)(
  "tasks get the declared payload back within maxUnavailable %s, until one fails",
  async (maxUnavailable) => {
    const stack = new Stack();
    stack.input = { swarm: { maxUnavailable } };
    stack.states = { "web-1": succeeded, "web-2": undone, "web-3": undone, "web-4": undone };
    const taken: string[] = [];
    stack.onRequest = ({ action, members }) => {
      const { name } = members[0]!;
      if (action !== "take") return;
      taken.push(name);
      stack.states[name] = name === "web-3" ? failed : succeeded;
    };
    await expect(stack.up("deploy 1")).rejects.toThrow("web-3: for the event deploy");
    expect(taken).toEqual(["web-2", "web-3"]);
  },
);

test("a handler that has failed before the stack was complete gets another attempt", async () => {
  const stack = new Stack();
  stack.states["web-2"] = failed;
  stack.onRequest = ({ action }) => action === "repeat" && (stack.states["web-2"] = succeeded);
  expect(await stack.up("deploy 1")).toContain("deploy 1");
});

test("a member is asked from its own container if the hub is down", async () => {
  const stack = new Stack();
  const { engine } = stack;
  stack.addRelay("web-1");
  const member = { name: "web-1", address: "", container: { name: "web-1", engine } };
  const states = new EventStates({ name: "gone", engine });
  expect(await states.read([member]).finally(() => states.close())).toEqual([succeeded]);
});

test("an idle connection closes by itself, so that the program can end after a resource has failed", async () => {
  const stack = new Stack();
  const states = new EventStates({ name: "seed", engine: stack.engine });
  const read = () => states.read([{ name: "web-1", address: "" }]);
  await read();
  await expect.poll(() => stack.openRelays, { timeout: 10_000 }).toBe(0);
  expect(await read()).toEqual([succeeded]);
  await states.close();
});
