import { createInterface } from "node:readline";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { findEventProblems } from "../../../../../lib/cluster/events/problems.ts";
import { sendEvents, type SentEvents } from "../../../../../lib/cluster/events/send.ts";
import { EventStates } from "../../../../../lib/cluster/events/states.ts";
import { closeViews } from "../../../../../lib/cluster/membership/views.ts";
import type { Addressee, EventState, Request } from "../../../../../lib/cluster/results/relay.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

beforeEach(() => void vi.spyOn(console, "error").mockReturnValue());

afterEach(async () => {
  await closeViews();
  vi.restoreAllMocks();
});

const succeeded = { Outdated: "", Due: "", Failure: "", HasBegun: true };
const failed = {
  ...succeeded,
  Due: "deploy",
  Failure: "handler run has failed: exit code 3: no\nsuch",
};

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
  onRequest: (request: Request) => unknown = () => undefined;
  readonly engine = new FakeEngine();
  #sent: SentEvents = {};

  constructor() {
    const seed = this.addRelay("seed");
    const serveResults = seed.serve!;
    const agent = runAgent(seed, () => []);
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
      return { name, payload, coalesce: false, groups: name === "deploy" ? ["web"] : [] };
    });
    const members = Object.keys(this.states).map((name) => ({
      name,
      group: name.split("-")[0]!,
      address: "",
    }));
    const sender = { kind: "container", name: "seed", engine: undefined } as const;
    this.log = [];
    const input = { events, members, sender, timeout: 0.3, revision: "" };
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
  [null, "it does not say whether it has run the declared events"],
])("a member with %j fails the up before anything is sent, and is drift", async (state, reason) => {
  const stack = new Stack();
  stack.states["web-2"] = state;
  await expect(stack.up("deploy 1", "note a")).rejects.toThrow(
    "The declared events have not succeeded on 1 of the 2 members with a handler for them. " +
      `The next \`up\` runs them again there.\nweb-2: ${reason}.`,
  );
  expect(stack.log).toEqual([]);
  const members = ["web-1", "web-2"].map((name) => ({ name, address: "" }));
  expect(await findEventProblems({ name: "seed", engine: stack.engine }, members)).toEqual([
    { member: "web-2", reason },
  ]);
});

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
  expect(await findEventProblems({ name: "gone", engine }, [member])).toEqual([]);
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
