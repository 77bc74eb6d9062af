import { expect, test } from "vitest";
import {
  type DeclaredGroup,
  findDifferences,
  withoutDiff,
} from "../../../../../lib/cluster/observe/differences.ts";
import type { Addressee, Answer, Loaded } from "../../../../../lib/cluster/results/relay.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runRelay } from "../../../support/fakeMembers.ts";

const events = [{ name: "deploy", payload: "1", handlers: { run: 5 } }];
const web: DeclaredGroup = {
  group: "web",
  tags: { role: "web" },
  eventHandlers: ["user=run"],
  agent: { log_level: "debug" },
  edition: { folder: "handlers", hash: "abc" },
  templates: { files: [], revision: "first", startTimeout: 1 },
  events,
};
const loaded: Loaded = {
  Tags: { role: "web" },
  EventHandlers: ["user=run"],
  LogLevel: "debug",
  Edition: "editions/abc-123",
  Templates: "first",
};
const succeeded = { Outdated: "", Due: "", Failure: "", HasBegun: true };

async function differencesOf(
  answerOf: (member: Addressee) => Partial<Answer> | null,
  group = web,
  count = 1,
) {
  const engine = new FakeEngine();
  const own = { ...labels, "serf.role": "joiner", "serf.group": "web" };
  for (let index = 1; index <= count; index++)
    runRelay(engine.addContainer(`web-${index}`, { labels: own }), answerOf);
  engine.addContainer("removed-1", { labels: { ...own, "serf.group": "removed" } });
  const found = await findDifferences(await listContainers(engine, labels), [group]);
  return { found, keys: found.map(({ key }) => key), engine };
}

test("a hundred members that are as declared are asked through one container", async () => {
  const answer = { Declared: succeeded, Loaded: loaded };
  const { found, engine } = await differencesOf(() => answer, web, 100);
  expect(found).toEqual([]);
  expect(engine.requests.filter((request) => request.endsWith("/exec"))).toHaveLength(1);
});

test.each<[Partial<Loaded>, string[]]>([
  [{ Tags: { role: "web", zone: "abandoned" } }, ["tags"]],
  [{ EventHandlers: null }, ["eventHandlers"]],
  [{ LogLevel: "" }, ["agent"]],
  [{ Edition: "editions/abcd-123" }, ["edition"]],
  [{ Edition: "" }, ["edition"]],
  [{ Templates: "" }, ["templates"]],
  [{ Templates: null }, []],
])("a member with %j differs in %j", async (changes, keys) => {
  const answer = { Declared: succeeded, Loaded: { ...loaded, ...changes } };
  expect((await differencesOf(() => answer)).keys).toEqual(keys);
});

test("what is no longer declared is a difference too", async () => {
  const plain = { group: "web", tags: web.tags };
  const { keys } = await differencesOf((member) => {
    expect(member.events).toEqual([]);
    return { Declared: succeeded, Loaded: loaded };
  }, plain);
  expect(keys).toEqual(["eventHandlers", "agent", "edition", "templates"]);
});

test("a member compares its events with the declared ones", async () => {
  const { found } = await differencesOf((member) => {
    expect(member.events).toEqual(events);
    return { Declared: { ...succeeded, Outdated: "deploy" }, Loaded: loaded };
  });
  expect(found).toMatchObject([{ member: "web-1", key: "events", event: "deploy" }]);
});

test("a member that does not answer is neither as declared nor a reason for a repair", async () => {
  const { found, keys } = await differencesOf(() => null);
  expect(keys).toEqual([undefined]);
  expect(withoutDiff(found, [web], [web])).toEqual([]);
});

test("a member of 0.6.0 that an unfinished upgrade has left reports nothing to compare", async () => {
  const { found } = await differencesOf(() => ({ Declared: null, Loaded: null }));
  expect(found).toEqual([]);
});

test("a changed setting accounts for a difference in its own key only", async () => {
  const answer = { Declared: succeeded, Loaded: { ...loaded, Tags: {}, LogLevel: "" } };
  const { found } = await differencesOf(() => answer);
  expect(withoutDiff(found, [web], [{ ...web, tags: {} }])).toMatchObject([{ key: "agent" }]);
});
