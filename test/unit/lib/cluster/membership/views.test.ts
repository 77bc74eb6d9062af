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
  await vi.waitFor(async () => expect(await membersSeenBy(view)).toHaveLength(2), 15_000);
  expect(agent.commands.filter((command) => command === "handshake")).toHaveLength(2);
});

test("two concurrent queries leave one connection", async () => {
  await Promise.all([membersSeenBy(view), membersSeenBy(view)]);
  await expect.poll(() => agent.connections).toBe(1);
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
  const joins = () => agent.requests.filter(({ command }) => command === "join");
  const joined = () => joins().flatMap(({ body }) => body["Existing"] as string[]);
  const [a, b] = [member("a"), member("b")];

  /** The seed lists `before` until it has joined a member, and then `after`. */
  function seedWith(before: object[], after: object[], answers: number[] = [2, 2]) {
    agent.on = {
      "members-filtered": ({ answer }) =>
        answer("", { Members: joins().length === 0 ? before : after }),
      join: ({ answer }) => answer("", { Num: answers[joins().length - 1] }),
    };
  }

  test("joins each member once, if all are alive and none tells it anything new", async () => {
    seedWith([a, b], [b, a]);
    expect(await synchronize(view, members)).toBe("all");
    expect(joins().map(({ body }) => body)).toEqual([{ Existing: endpoints, Replay: true }]);
  });

  test.each([
    ["has learnt of a member", [a], [a, b]],
    ["has learnt of a tag", [a, b], [a, { ...b, Tags: { zone: "north" } }]],
    ["has learnt of a leave", [a, b], [a, { ...b, Status: "leaving" }]],
    ["has learnt of a return", [a, { ...b, Status: "left" }], [a, b]],
    ["has told a member of its failure", [a, { ...b, Status: "failed" }], undefined],
  ])("joins them again if it %s", async (_, before, after = before) => {
    seedWith(before, after);
    expect(await synchronize(view, members)).toBe("all");
    expect(joined()).toEqual([...endpoints, ...endpoints]);
  });

  test("joins them again if its list cannot be read", async () => {
    seedWith([], []);
    agent.on["members-filtered"] = ({ answer }) => answer("it is busy");
    expect(await synchronize(view, members)).toBe("all");
    expect(joined()).toEqual([...endpoints, ...endpoints]);
  });

  test.each([
    [[1, 2], "some"],
    [[1, 1], "some"],
    [[0, 0], "none"],
  ])("of two members that are joined twice, %j answers are %s", async (answers, result) => {
    seedWith([a, b], [a, b], answers);
    expect(await synchronize(view, members)).toBe(result);
    expect(joined()).toEqual([...endpoints, ...endpoints]);
  });

  test("a seed that refuses is retried, and one that times out continues by itself", async () => {
    agent.on["join"] = ({ answer }) => answer("no member answers", { Num: 0 });
    expect(await synchronize(view, members)).toBe("none");
    agent.on["join"] = () => undefined;
    expect(await synchronize(view, members, 100)).toBe("some");
  });

  test("a seed joins only a few members per request, since it keeps working on them after the client gives up", async () => {
    seedWith([a], [a, b], [10, 2, 10, 2]);
    expect(await synchronize(view, Array(6).fill(members).flat() as typeof members)).toBe("all");
    expect(joins().map(({ body }) => (body["Existing"] as string[]).length)).toEqual([
      10, 2, 10, 2,
    ]);
  });

  test("a seed without other members is not queried", async () => {
    expect(await synchronize(view, [])).toBe("all");
    expect(agent.requests).toEqual([]);
  });
});
