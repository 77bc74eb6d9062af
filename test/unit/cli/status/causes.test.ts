import { expect, test } from "vitest";
import { type DriftRow, engineRow } from "../../../../cli/drift/rows.ts";
import { groupsOf } from "../../../../cli/status/groups.ts";
import { membersOf } from "../../../../cli/status/members.ts";
import { statusNotes } from "../../../../cli/status/screen.ts";
import { randomNumbers } from "../../../support/random.ts";
import { onlyEngine } from "../../support/engines.ts";

const agentStates = ["running", "exited", "paused", "removed"];
const appStates = [...agentStates, "unhealthy", "restarting", "refusing"];

/** The status of a group whose agents and instances are in these states, as Docker, Serf and HAProxy each report them. */
function statusOf(states: readonly { agent: string; app: string }[]) {
  const group = states.map((state, index) => ({ ...state, name: `web-${index + 1}` }));
  const faults: DriftRow[] = [];
  const container = (name: string, state: string, labels: Record<string, string>) => {
    const isRunning = ["running", "unhealthy", "refusing"].includes(state);
    if (!isRunning) faults.push(engineRow(`container ${name}`, "running", state));
    const found = { id: name, name, state, isRunning, labels, published: [], engine: onlyEngine };
    return state === "removed" ? [] : [found];
  };
  const containers = group.flatMap(({ name, agent, app }) => [
    ...container(name, agent, { "serf.role": "joiner" }),
    ...container(`${name}-app-e0df116`, app, {
      "serf.role": "app",
      "serf.group": "web",
      "serf.member": name,
    }),
  ]);
  for (const { name } of group.filter(({ agent }) => agent !== "running"))
    faults.push({ what: `member ${name}`, declared: "alive", found: "failed", side: "membership" });
  const servers = group.map(({ name, app }) => ({
    backend: "web",
    member: name,
    port: 80,
    check: "",
    sessions: 0,
    rate: 0,
    failed: 0,
    address: ["exited", "removed"].includes(app) ? "" : "10.0.0.9",
    status: app === "running" ? "up" : "down",
  }));
  const withApp = (state: string) =>
    group.filter(({ app }) => app === state).map(({ name }) => ({ member: name }));
  const unhealthy = withApp("unhealthy").map((found) => ({ ...found, failure: "fails" }));
  const restarted = withApp("restarting").map((found) => ({
    ...found,
    restarts: 3,
    isCrashLooping: true,
  }));
  const expected = group.map(({ name }) => ({
    name,
    address: "",
    tags: { role: "web", app: "80" },
  }));
  const observed = { expected, members: [], containers, servers, unhealthy };
  const waiting = servers.filter(({ status }) => status !== "up");
  const members = membersOf(observed, new Map());
  return { groups: groupsOf(observed), members, waiting, faults, unhealthy, restarted };
}

const sentencesOf = (...states: Parameters<typeof statusOf>[0]) =>
  statusNotes(statusOf(states), false).flatMap(({ text, details }) =>
    details.length > 0 ? details : text,
  );

const healthy = { agent: "running", app: "running" };

test("each failed agent and each failed instance gets exactly one sentence", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = randomNumbers(seed);
    const oneOf = (states: string[]) => states[Math.floor(random() * states.length)]!;
    const states = [1, 2, 3].map(() => ({ agent: oneOf(agentStates), app: oneOf(appStates) }));
    const failed = states.flatMap(({ agent, app }, index) =>
      [agent, app].filter((state) => state !== "running").map(() => `web-${index + 1}`),
    );
    const named = sentencesOf(...states, healthy).map((text) => /web-\d/.exec(text)?.[0]);
    expect(named.sort(), `seed ${seed}`).toEqual(failed);
  }
});

test("a member that is stopping has left, and its silence is no second failure", () => {
  const status = statusOf([healthy]);
  const sentencesIf = (found: string) => {
    const faults: DriftRow[] = [
      engineRow("container web-1: agent", "answering", "not answering"),
      { what: "member web-1", declared: "alive", found, side: "membership" },
    ];
    const members = [{ ...status.members[0]!, status: found }];
    const eventProblems = [{ member: "web-1", reason: "it does not say" }];
    const notes = statusNotes(
      { ...status, members, faults, silent: ["web-1"], eventProblems },
      false,
    );
    return notes.flatMap(({ text, details }) => (details.length > 0 ? details : [text]));
  };
  expect(sentencesIf("left")).toEqual(["The member web-1 has left."]);
  expect(sentencesIf("leaving")).toEqual(["The member web-1 is leaving."]);
  expect(sentencesIf("failed")).toHaveLength(4);
  expect(sentencesIf("failed")).toContain(
    "The agent of web-1 does not answer. Its container is replaced, with any workload in it.",
  );
});

test("healthy members that a payload has not reached are listed with the reason, and with what to type", () => {
  const eventProblems = [{ member: "web-1", reason: "it still has v1" }];
  const [note, ...others] = statusNotes({ ...statusOf([healthy]), eventProblems }, false);
  expect(others).toEqual([]);
  expect(note?.text).toMatch(
    /of the last `up`\. `npm start` rolls out .* If a member fails a payload.* revert that:$/,
  );
  expect(note?.details).toEqual(["web-1: it still has v1"]);
});

test("a paused instance is called paused, also if it is the only one", () => {
  const paused = { ...healthy, app: "paused" };
  expect(sentencesOf(paused, healthy)).toEqual(["The container web-1-app-e0df116 is paused."]);
  expect(sentencesOf(paused)).toEqual([
    "web is down: web-1 is paused. `npm start` brings it back.",
  ]);
});
