import { expect, test } from "vitest";
import { declaredGroups, planAgents, specOf } from "../../../../../lib/cluster/plan/agents.ts";
import {
  confirmMembers,
  readDifferences,
} from "../../../../../lib/cluster/rollout/confirmation.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { labels } from "../../../support/cluster.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runRelay } from "../../../support/fakeMembers.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

const settings = parseSettings({ joiners: "2", hostAgent: "false" }, place);
const names = namesOf("serf", "test");
const agents = planAgents(planInput(settings, names), readRecordedState([]));
const [first, second] = agents.joiners.map(({ name }) => name) as [string, string];

interface Running {
  /** By member, the label of a container that is not the declared one; null if there is no container. */
  readonly specs?: Readonly<Record<string, string | null>>;
  /** The member whose agent has an abandoned log level, for this many questions. */
  readonly behind?: { readonly name: string; questions: number };
}

function stackWith({ specs = {}, behind }: Running) {
  const engine = new FakeEngine();
  const members = [agents.seed, ...agents.joiners];
  const answerOf = ({ name }: { name: string }) => {
    const { group } = members.find((member) => member.name === name)!;
    const { tags, eventHandlers = [] } = declaredGroups(agents).find((one) => one.group === group)!;
    const LogLevel = behind?.name === name && behind.questions-- > 0 ? "debug" : "";
    return {
      Declared: { Outdated: "", Due: "", Failure: "", HasBegun: true },
      Loaded: { Tags: tags, EventHandlers: eventHandlers, LogLevel, Edition: "", Templates: null },
    };
  };
  for (const { name, group, container } of members) {
    const { [name]: spec = specOf(container) } = specs;
    if (spec === null) continue;
    const own = { ...labels, "serf.role": group, "serf.group": group, "serf.spec": spec };
    runRelay(engine.addContainer(name, { labels: own }), answerOf);
  }
  const owner = { labels, recorded: new Set<string>() };
  return { engine, stack: { agents, engines: [engine] as const, names, owner, settings } };
}

test("a partial run names the members that it has left out, and those that lack a setting", async () => {
  const { stack } = stackWith({
    specs: { [first]: "previous", [second]: null },
    behind: { name: names.seed, questions: Infinity },
  });
  expect((await readDifferences(stack)).map(({ member, reason }) => [member, reason])).toEqual([
    [first, "it still has its previous container"],
    [second, "it has no container"],
    [names.seed, "it has another log level than the last `up` declared"],
  ]);
  expect(await readDifferences(stackWith({}).stack)).toEqual([]);
});

test("a whole run reloads only the member that has missed a reload", async () => {
  const { engine, stack } = stackWith({ behind: { name: second, questions: 1 } });
  expect(await confirmMembers(stack)).toEqual([]);
  expect(engine.requests.filter((request) => request.includes("/kill"))).toEqual([
    expect.stringContaining(second),
  ]);
});
