import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { templateRows } from "../../../../../cli/drift/rows.ts";
import { formatStatus, noStatus } from "../../../../../cli/status/screen.ts";
import { agentContainers } from "../../../../../lib/cluster/containers/lifecycle.ts";
import { applyTemplates, awaitTemplates } from "../../../../../lib/cluster/templates/apply.ts";
import { findTemplateProblems } from "../../../../../lib/cluster/templates/report.ts";
import { groupLabel, labelsOf, roleLabel } from "../../../../../lib/naming/labels.ts";
import { FakeEngine, refusal } from "../../../support/fakeEngine.ts";

// Time passes only in the pauses between two polls.
vi.mock("../../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (milliseconds: number) =>
    Promise.resolve(void vi.setSystemTime(Date.now() + milliseconds)),
}));

beforeEach(() => void vi.useFakeTimers({ toFake: ["Date"], now: 0 }));
afterEach(() => void vi.useRealTimers());

const labels = labelsOf("serf", "test");
const problem = (kind: string, reason: string) => ({ target: "/a.cfg", kind, reason });
const report = (revision: string, ...problems: object[]) => JSON.stringify({ revision, problems });

/** The members lb-1, lb-2 and so on, each with what it says at a time. */
function engineWith(...answers: ((seconds: number) => string)[]): FakeEngine {
  const engine = new FakeEngine();
  for (const [index, answer] of answers.entries()) {
    engine.addContainer(`lb-${index + 1}`, {
      labels: { ...labels, [roleLabel]: "joiner", [groupLabel]: "lb" },
      run: () => answer(Date.now() / 1000),
    });
  }
  return engine;
}

const input = {
  setting: "lb",
  group: "lb",
  revision: "new",
  startTimeout: 60,
  labels,
  engines: [],
};
const wait = (engine: FakeEngine) =>
  awaitTemplates(engine, { ...input, members: ["lb-1", "lb-2"], containers: [] });
const applied = () => report("new");

test("an `up` outlasts an old report and a brief failure, and ignores a member that it removes", async () => {
  const failure = problem("failed", "no");
  const late = (seconds: number) =>
    report(seconds < 20 ? "old" : "new", ...(seconds < 23 ? [failure] : []));
  await wait(engineWith(applied, late, () => report("new", failure)));
  expect(Date.now()).toBe(23_000);
});

test("a member that is left out is a note", async () => {
  const note = vi.spyOn(console, "error").mockReturnValue();
  const incomplete = () => report("new", problem("incomplete", "web-1 (why)"));
  await wait(engineWith(incomplete, incomplete));
  expect(note.mock.calls).toEqual([["The file /a.cfg in lb-1 and 1 more leaves out web-1 (why)."]]);
});

test.for([
  [report("new", problem("failed", "bad\nword")), 5, "in lb-2 is not up to date: bad\\nword."],
  [report("new", problem("waiting", "too few")), 60.5, "in lb-2 is not up to date: too few."],
  [report("old"), 60.5, "lb-2 did not apply it within 60 s"],
  ["no JSON", 60.5, "lb-2 did not apply it within 60 s"],
] as const)("with %s it fails after %d s", async ([answer, seconds, message]) => {
  await expect(wait(engineWith(applied, () => answer))).rejects.toThrow(message);
  expect(Date.now()).toBe(seconds * 1000);
});

test("a failure comes first, and only its file's missing members follow", async () => {
  const other = { ...problem("incomplete", "web-1"), target: "/other" };
  const answer = () =>
    report("new", other, problem("incomplete", "web-2"), problem("waiting", "too few"), {
      ...problem("failed", "no"),
      target: "/z",
    });
  await expect(wait(engineWith(applied, answer))).rejects.toThrow(
    [
      "lb.templates has not been applied.",
      "The file /z in lb-2 is not up to date: no.",
      "The file /a.cfg in lb-2 is not up to date: too few.",
      "The file /a.cfg in lb-2 leaves out web-2.",
      "These members keep",
    ].join("\n"),
  );
});

test("`status` and `drift` report what the groups with templates say, and a member that does not answer", async () => {
  const engine = engineWith(
    applied,
    () => report("new", problem("failed", "its check has failed"), problem("incomplete", "web-1")),
    () => "",
  );
  const containers = await agentContainers(engine, labels);
  const group = { group: "lb", tags: {}, join: [] };
  expect(await findTemplateProblems(containers, [group])).toEqual([]);
  const templates = { files: [], revision: "new", startTimeout: 60 };
  const templateProblems = await findTemplateProblems(containers, [{ ...group, templates }]);
  expect(templateRows(templateProblems).map(({ what, found }) => `${what}: ${found}`)).toEqual([
    "file /a.cfg in lb-2: its check has failed",
    "file /a.cfg in lb-2: leaves out web-1",
    "file * in lb-3: the member does not answer",
  ]);
  expect(formatStatus("test", { ...noStatus, templateProblems })).toMatch(
    /is unhealthy[^]*The file \/a.cfg in lb-2 is not up to date: its check has failed/,
  );
});

test("one member is given an edit, and is waited for only if the edit is new to it", async () => {
  const engine = engineWith(() => report("of 0.4.0"));
  let revision = "old";
  engine.addContainer("lb-2", {
    run: (command) => {
      if (!command.includes("apply")) return report(Date.now() < 3000 ? "" : revision);
      expect(command.slice(-2)).toEqual(["lb.json", "new"]);
      const isNew = revision === "old";
      revision = "new";
      return JSON.stringify({ revision, isNew });
    },
  });
  const apply = (name: string) => applyTemplates({ name, engine }, input);
  expect([await apply("lb-1"), await apply("gone"), Date.now()]).toEqual([false, false, 0]);
  expect([await apply("lb-2"), await apply("lb-2"), Date.now()]).toEqual([true, false, 3000]);
});

test("a template's error shows no secret", async () => {
  const engine = engineWith(applied);
  engine.addVolume("secrets").files.set("db", { content: "hunter22" });
  engine.addContainer("lb-2", {
    labels: engine.containers[0]!.labels,
    volumes: { "/run/secrets": "secrets" },
    run: () => report("new", problem("failed", "hunter22 is wrong")),
  });
  await expect(wait(engine)).rejects.toThrow("is not up to date: [secret] is wrong.");
});

test("an overwritten edit is reported, but is neither a failure nor drift", async () => {
  const note = vi.spyOn(console, "error").mockReturnValue();
  const sentence = "The file /a.cfg in lb-2 was overwritten, although it had changed.";
  await wait(engineWith(applied, () => report("new", problem("overwritten", "it had changed"))));
  expect(note).toHaveBeenLastCalledWith(sentence);
  const templateProblems = [
    { member: "lb-2", target: "/a.cfg", kind: "overwritten", reason: "it had changed" },
  ] as const;
  expect(templateRows(templateProblems)).toEqual([]);
  expect(formatStatus("test", { ...noStatus, templateProblems })).toMatch(
    new RegExp(`is healthy[^]*${sentence}`),
  );
});

test("a failed request is not taken for a member without edits", async () => {
  // The member has taken the edits before the answer was lost, so they are not new to the second attempt.
  const engine = engineWith(() => JSON.stringify({ revision: "new", isNew: false, problems: [] }));
  const request = "POST /containers/lb-1/exec";
  engine.answers[request] = (sent) => {
    Reflect.deleteProperty(engine.answers, request);
    refusal(500, "busy")(sent);
  };
  expect(await applyTemplates({ name: "lb-1", engine }, input)).toBe(true);
  engine.answers[request] = refusal(500, "broken");
  await expect(applyTemplates({ name: "lb-1", engine }, input)).rejects.toThrow("broken");
});

test("the wait at the end of an `up` gives no member an edit, since it has no permits", async () => {
  const engine = engineWith(applied, applied);
  const run = vi.fn<(command: readonly string[]) => string>(applied);
  engine.containers[1]!.run = run;
  await wait(engine);
  expect(run.mock.calls.flat(2)).not.toContain("apply");
});
