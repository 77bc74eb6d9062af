import { beforeEach, describe, expect, test, vi } from "vitest";
import {
  closeViews,
  membersSeenBy,
  synchronize,
  type View,
} from "../../../../../lib/cluster/membership/views.ts";
import { viewThroughFake } from "../../../support/agentProcess.ts";
import { FakeAgent } from "../../../support/fakeAgent.ts";

let agent: FakeAgent;
let view: View;

beforeEach(async () => {
  agent = await FakeAgent.start();
  agent.on = {
    "members-filtered": ({ answer }) => answer("", { Members: ["b", "a"].map(member) }),
  };
  view = viewThroughFake(agent);
});

const member = (name: string) => ({ Name: name, Addr: Buffer.of(127, 0, 0, 1), Status: "alive" });

test("a view is queried with the agent's token, over one connection", async () => {
  const names = (await membersSeenBy(view)).map(({ name }) => name);
  await membersSeenBy(view);
  expect(names).toEqual(["a", "b"]);
  expect(agent.commands).toEqual(["handshake", "auth", "members-filtered", "members-filtered"]);
  expect(agent.requests[1]!.body).toEqual({ AuthKey: "secret" });
  expect(agent.connections).toBe(1);
});

test("a restarted agent is queried over a new connection", async () => {
  await membersSeenBy(view);
  agent.disconnect();
  await vi.waitFor(async () => expect(await membersSeenBy(view)).toHaveLength(2));
  expect(agent.commands.filter((command) => command === "handshake")).toHaveLength(2);
});

test("two concurrent queries leave one connection", async () => {
  await Promise.all([membersSeenBy(view), membersSeenBy(view)]);
  await vi.waitFor(() => expect(agent.connections).toBe(1));
  expect(await membersSeenBy(view)).toHaveLength(2);
});

test("a slow or missing agent is an error, and is queried again the next time", async () => {
  const answering = agent.on;
  agent.on = { "members-filtered": () => undefined };
  await expect(membersSeenBy(view, 50)).rejects.toThrow(
    "agent of host did not answer within 0.05 s",
  );
  agent.on = answering;
  expect(await membersSeenBy(view, 1000)).toHaveLength(2);
  await closeViews();
  agent.stop();
  await expect(membersSeenBy(view, 1000)).rejects.toThrow("ECONNREFUSED");
});

describe("a seed that is to exchange its state with all members", () => {
  const members = [{ address: "10.0.0.3" }, { address: "10.0.0.4" }];
  const endpoints = ["10.0.0.3:7946", "10.0.0.4:7946"];

  test.each([
    [4, "all"],
    [3, "some"],
    [0, "none"],
  ])("of two members that are joined twice, %i answers are %s", async (joined, answers) => {
    agent.on = { join: ({ answer }) => answer("", { Num: joined }) };
    expect(await synchronize(view, members)).toBe(answers);
    const { body } = agent.requests.at(-1)!;
    expect(body).toEqual({ Existing: [...endpoints, ...endpoints], Replay: true });
  });

  test("a seed that refuses is retried, and one that times out continues by itself", async () => {
    agent.on = { join: ({ answer }) => answer("no member answers", { Num: 0 }) };
    expect(await synchronize(view, members)).toBe("none");
    agent.on = { join: () => undefined };
    expect(await synchronize(view, members, 100)).toBe("some");
  });

  test("a seed joins only a few members per request, since it keeps working on them after the client gives up", async () => {
    agent.on = { join: ({ answer }) => answer("", { Num: 8 }) };
    expect(await synchronize(view, Array(6).fill(members).flat() as typeof members)).toBe("all");
    const asked = agent.requests.flatMap(
      ({ body }) => (body["Existing"] as string[] | undefined) ?? [],
    );
    expect(asked).toHaveLength(24);
    expect(agent.requests.filter(({ body }) => "Existing" in body)).toHaveLength(3);
  });

  test("a seed without other members is not queried", async () => {
    expect(await synchronize(view, [])).toBe("all");
    expect(agent.requests).toEqual([]);
  });
});
