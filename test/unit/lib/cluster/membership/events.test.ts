import { afterEach, beforeEach, expect, test, vi } from "vitest";
import {
  type MemberEventsInput,
  sendEvents,
} from "../../../../../lib/cluster/membership/events.ts";
import { viewThroughFake } from "../../../support/agentProcess.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { FakeAgent } from "../../../support/fakeAgent.ts";

let agent: FakeAgent;
let input: MemberEventsInput;

beforeEach(async () => {
  vi.spyOn(console, "error").mockReturnValue();
  agent = await FakeAgent.start();
  input = {
    events: [{ name: "changed", payload: "", coalesce: false }],
    sender: viewThroughFake(agent),
    members: [{ name: "seed", address: "10.0.0.2", status: "alive", tags: {} }],
    incarnations: ["1"],
  };
});

afterEach(() => {
  vi.restoreAllMocks();
});

const eventsSent = () => agent.commands.filter((command) => command === "event").length;

test("events are sent when the members have changed, or one of them was restarted", async () => {
  const first = await sendEvents(onlyEngine, input, {});
  const second = await sendEvents(onlyEngine, { ...input, incarnations: ["2"] }, first);
  expect(second).not.toEqual(first);
  expect(eventsSent()).toBe(2);
});

test("nothing is sent when only the list of events has changed", async () => {
  const first = await sendEvents(onlyEngine, input, {});
  expect(
    await sendEvents(onlyEngine, { ...input, events: [...input.events, ...input.events] }, first),
  ).toEqual(first);
  expect(eventsSent()).toBe(1);
});
