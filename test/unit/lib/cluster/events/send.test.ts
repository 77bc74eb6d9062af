import { createInterface } from "node:readline";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  type EventsRecord,
  planEvents,
  readEventsState,
  reasonToSend,
  recordedEvents,
} from "../../../../../lib/cluster/events/record.ts";
import { sendEvents } from "../../../../../lib/cluster/events/send.ts";
import { closeViews } from "../../../../../lib/cluster/membership/views.ts";
import type { Addressee, Reply, Run } from "../../../../../lib/cluster/results/relay.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { commandType, memberEventsType } from "../../../../../lib/naming/resourceTypes.ts";
import type { ClusterSettings } from "../../../../../lib/settings/types.ts";
import { randomNumbers } from "../../../../support/random.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";

beforeEach(() => void vi.spyOn(console, "error").mockReturnValue());

afterEach(async () => {
  await closeViews();
  vi.restoreAllMocks();
});

interface Member {
  readonly name: string;
  readonly group: string;
  /** The payload with which its handler has last succeeded, by event. A failure leaves none. */
  readonly has: Map<string, string | undefined>;
}

/** Members on a fake engine, with the part of the state that Pulumi keeps of the events. */
class Stack {
  members: Member[] = [];
  payloads: Record<string, string> = { deploy: "1" };
  /** The events of the handler `run`, by group. */
  handled: Record<string, readonly string[]> = { web: ["user:deploy"], db: [] };
  stateOf: (member: Member) => Run["State"] = () => "succeeded";
  sent: string[] = [];
  readonly #engine = new FakeEngine();
  readonly #runs = new Map<string, Run["State"]>();
  #recorded: { attempted?: EventsRecord; stdout?: string } = {};
  #added = 0;

  constructor() {
    const seed = this.#engine.addContainer("seed", {});
    const agent = runAgent(seed, () => []);
    agent.on["stats"] = ({ answer }) => answer("", { serf: { event_time: "1" } });
    agent.on["event"] = ({ answer, body }) => {
      this.#handle(String(body["Name"]), Buffer.from(body["Payload"] as Uint8Array).toString());
      answer("");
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
        const { members } = JSON.parse(line) as { members: Addressee[] };
        stdio.write(`${JSON.stringify(members.map(({ name }) => this.#reply(name)))}\n`);
      });
    };
  }

  add(group: string): void {
    this.members.push({ name: `${group}-${++this.#added}`, group, has: new Map() });
  }

  handles({ group }: Member, event: string): boolean {
    return this.handled[group]!.some((on) => ["*", "user", `user:${event}`].includes(on));
  }

  /** The reasons that a review gives, by event. */
  get review(): Record<string, string> {
    const { sent, record } = this.#plan();
    const reasons = record.events.map(({ name }) => [name, reasonToSend(name, sent, record)]);
    return Object.fromEntries(reasons.filter(([, reason]) => reason)) as Record<string, string>;
  }

  async up(): Promise<void> {
    const { events, sent, record } = this.#plan();
    const members = this.members.map((member) => ({
      ...member,
      address: "",
      gossip: { address: "" },
    }));
    const sender = { kind: "container", name: "seed", engine: undefined } as const;
    this.sent = [];
    this.#recorded.attempted = record;
    const result = await sendEvents(this.#engine, { events, members, sender, record }, sent);
    this.#recorded.stdout = JSON.stringify(result);
  }

  #plan() {
    const groups = Object.entries(this.handled).map(([name, events]) => ({
      name,
      handlers: { run: { name: "run", events, timeout: 5 } },
    }));
    const declared = Object.entries(this.payloads).map(([name, payload]) => ({ name, payload }));
    const settings = { groups, handlers: [], events: declared, convergenceTimeout: 1 };
    const events = planEvents(settings as unknown as ClusterSettings, Object.keys(this.handled));
    const { attempted, stdout } = this.#recorded;
    const state = readRecordedState([
      { urn: `::::${memberEventsType}::events`, type: memberEventsType, outputs: { attempted } },
      {
        urn: `::::${memberEventsType}$${commandType}::events`,
        type: commandType,
        outputs: { stdout },
      },
    ]);
    const { sent, generation } = readEventsState(state);
    const members = this.members.map(({ name }) => name).join();
    return { events, sent, record: { generation, members, events: recordedEvents(events) } };
  }

  #handle(event: string, payload: string): void {
    this.sent.push(event);
    for (const member of this.members.filter((member) => this.handles(member, event))) {
      const state = this.stateOf(member);
      this.#runs.set(member.name, state);
      member.has.set(event, state === "succeeded" ? payload : undefined);
    }
  }

  #reply(member: string): Reply {
    const Output = Buffer.from("no such version").toString("base64");
    const State = this.#runs.get(member)!;
    const run = { Handler: "run", State, ExitCode: 3, Seconds: 1, Size: 0, Output };
    const Answer = { Handlers: ["run"], Runs: [run], HasLater: false, ResponseLimit: 0 };
    return { Answer, Error: "" };
  }
}

async function deployed(): Promise<Stack> {
  const stack = new Stack();
  for (const group of ["web", "web", "db"]) stack.add(group);
  await stack.up();
  return stack;
}

test("a failed handler fails the up with its result, and stops the later events", async () => {
  const stack = await deployed();
  stack.payloads = { deploy: "2", announce: "2" };
  stack.stateOf = ({ name }) => (name === "web-2" ? "failed" : "succeeded");
  await expect(stack.up()).rejects.toThrow(
    "Event deploy has not succeeded on 1 of the 2 members with a handler for it. The next `up` sends it again.\n" +
      "web-2: failed: handler run exited with code 3\n",
  );
  expect(stack.sent).toEqual(["deploy"]);
});

test("the previous payload is sent again when a failed one is reverted", async () => {
  const stack = await deployed();
  stack.payloads = { deploy: "2" };
  stack.stateOf = () => "failed";
  await expect(stack.up()).rejects.toThrow("no such version");
  stack.payloads = { deploy: "1" };
  expect(stack.review).toEqual({ deploy: "the last attempt has failed" });
});

test.each<[string, (stack: Stack) => unknown, object]>([
  ["a payload", (stack) => (stack.payloads["deploy"] = "2"), { deploy: "its payload changes" }],
  ["another event", (stack) => (stack.payloads["b"] = ""), { b: "no `up` has confirmed it yet" }],
  ["a member", (stack) => stack.add("db"), { deploy: "the members change" }],
  [
    "a handler",
    (stack) => (stack.handled["db"] = ["*"]),
    { deploy: "members get a handler for it" },
  ],
  ["a removed handler", (stack) => (stack.handled["web"] = []), {}],
])("the review gives the reason after %s", async (_, change, reasons) => {
  const stack = await deployed();
  change(stack);
  expect(stack.review).toEqual(reasons);
});

test("an event that a member has skipped is sent once more", async () => {
  const stack = new Stack();
  stack.add("web");
  stack.stateOf = () => (stack.sent.length === 1 ? "skipped" : "succeeded");
  await stack.up();
  expect(stack.sent).toEqual(["deploy", "deploy"]);
});

const firstSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);

test.for([firstSeed, firstSeed + 1, firstSeed + 2])(
  "after a successful up every member has the declared payloads, and the next up sends nothing (SERF_RANDOM_SEED=%i)",
  async (seed) => {
    const random = randomNumbers(seed);
    const pick = <T>(...choices: T[]) => choices[Math.floor(random() * choices.length)]!;
    const stack = await deployed();
    let confirmed = { ...stack.payloads };
    const changes = [
      () => stack.add(pick("web", "db")),
      () => stack.members.splice(Math.floor(random() * stack.members.length), 1),
      () => (stack.payloads[pick("deploy", "migrate")] = pick("1", "2")),
      () => (stack.payloads["deploy"] = pick("1", "2")),
      () => delete stack.payloads["migrate"],
      () => (stack.handled[pick("web", "db")] = pick([], ["user"], ["user:deploy"], ["query"])),
      () => (stack.payloads = { ...confirmed }),
      () => (stack.payloads = { ...confirmed }),
    ];
    for (let step = 0; step < 300; step++) {
      pick(...changes)();
      const failureRate = pick(0, 0.5);
      stack.stateOf = () => (random() < failureRate ? "failed" : "succeeded");
      const announced = Object.keys(stack.review);
      if (
        await stack.up().then(
          () => false,
          () => true,
        )
      )
        continue;
      confirmed = { ...stack.payloads };
      expect(stack.sent).toEqual(announced);
      for (const [event, payload] of Object.entries(stack.payloads))
        for (const member of stack.members.filter((member) => stack.handles(member, event)))
          expect(member.has.get(event), `${member.name} in step ${step}`).toBe(payload);
      await stack.up();
      expect(stack.sent).toEqual([]);
    }
  },
);
