import { describe, expect, test } from "vitest";
import { labelList } from "../../../../lib/naming/labels.ts";
import { agentDrift } from "../../../../lib/cluster/observe/observedCluster.ts";
import { textReview } from "../../../../lib/review/markdown.ts";
import type { PreviewStep } from "../../../../lib/review/preview.ts";
import { withGraph } from "./graph.ts";

const urn = (path: string) => `urn:pulumi:test::serf::${path}`;

/** A joiner's container that is replaced, with other labels before and after. */
function replaced(name: string, before: object, after = before): PreviewStep {
  const type = "docker:index/container:Container";
  const state = (labels: object) => ({
    type,
    inputs: { name, labels: labelList({ "serf.role": "joiner", ...labels }) },
  });
  return {
    op: "replace",
    urn: urn(`serf:cluster:Joiners$${type}::${name}`),
    oldState: state(before),
    newState: state(after),
    diffReasons: ["labels"],
  };
}

const hostAgent = "serf:cluster:HostAgent";

/** The host agent, of which the state has another image than the one that is declared. */
const host = (command: "same" | "update"): PreviewStep[] => [
  {
    op: "update",
    urn: urn(`${hostAgent}::host`),
    oldState: { type: hostAgent, inputs: { name: "host", image: "serf-test:2" } },
    newState: { type: hostAgent, inputs: { name: "host", image: "serf-test:1" } },
  },
  { op: command, urn: urn(`${hostAgent}$command:local:Command::host`) },
];

const memory = { what: "memory", expected: "128 MiB", found: "64 MiB" };

test("repairs give a reason, and members that are down come first", () => {
  const facts = [
    { kind: "recreated", member: "b", reasons: [memory] },
    { kind: "recreated", member: "d", reasons: [agentDrift.silent] },
  ] as const;
  const preview = {
    // The program has declared the next generation.
    steps: ["a", "b", "c", "d"].map((name) =>
      replaced(name, { "serf.generation": "1" }, { "serf.generation": "2" }),
    ),
    facts,
  };
  expect(textReview(withGraph(preview, 1), { stack: "test" }).split("\n")).toEqual([
    "3 members that are down are recreated, 1 member is replaced; at most 1 of 4 is down at a time.",
    "MEMBER  WHAT HAPPENS  WHEN    WHY",
    "a       is recreated  step 1  not running",
    "c       is recreated  step 1  not running",
    "d       is recreated  step 2  agent is not answering instead of answering",
    "b       is replaced   step 3  memory is 64 MiB instead of 128 MiB",
    "Resources: 4 to replace.",
  ]);
});

describe("the verdict and the caution agree on the downtime", () => {
  const [a, b] = [replaced("a", {}), replaced("b", {})];
  const leaves: PreviewStep = { op: "delete", urn: b.urn, oldState: b.oldState! };
  const returns = replaced("b", { "serf.generation": "1" }, { "serf.generation": "2" });
  const review = (steps: PreviewStep[], maxUnavailable?: number) =>
    textReview(withGraph({ steps }, maxUnavailable), { stack: "test" });

  test.each([
    ["a member that leaves does so afterwards", [a, leaves], undefined, 1],
    ["a member that is down comes back first", [a, returns], 1, 1],
    ["both are replaced at once", [a, b], undefined, 2],
    ["maxUnavailable allows all", [a, b], 5, 2],
  ])("if %s", (_, steps, maxUnavailable, down) => {
    const text = review(steps, maxUnavailable);
    expect(text).toContain(`at most ${down} of 2 `);
    expect(text.includes("CAUTION: All 2 members are down at the same time.")).toBe(down === 2);
  });
});

test("several balancers are never down together, whatever maxUnavailable says", () => {
  const steps = ["a", "b"].map((name) => replaced(name, { "serf.group": "balancer" }));
  const [verdict, , , ...rows] = textReview(withGraph({ steps }), {
    stack: "test",
  }).split("\n");
  expect(verdict).toBe(
    "The balancer is redeployed. 2 members are replaced; at most 1 of 2 is down at a time.",
  );
  expect(rows.slice(0, 2).map((row) => row.match(/^.*step \d/)?.[0])).toEqual([
    "a       is replaced   step 1",
    "b       is replaced   step 2",
  ]);
});

test("the host agent is replaced only if the command that starts it changes", () => {
  const verdict = (steps: PreviewStep[]) => textReview({ steps }, { stack: "test" }).split("\n")[0];
  expect(verdict(host("same"))).toBe("The resource host changes. No member is touched.");
  expect(verdict(host("update"))).toMatch(/^1 member is replaced/);
});

test("only the program's facts indicate drift, whatever the log says", () => {
  const steps = [replaced("a", { "serf.generation": "1" }, { "serf.generation": "2" })];
  const drift = "memory is 64 MiB instead of 128 MiB";
  const review = (more: object) => textReview({ steps, ...more }, { stack: "test" });
  expect(
    review({ diagnostics: [{ message: `a will be recreated: ${drift}`, severity: "info" }] }),
  ).not.toContain(drift);
  expect(review({ facts: [{ kind: "recreated", member: "a", reasons: [memory] }] })).toContain(
    drift,
  );
});

test("a host agent that moves from a container to a process is one member that is replaced", () => {
  const { urn: container, oldState } = replaced("host", { "serf.role": "host" });
  const { urn: process, newState } = host("update")[0]!;
  const steps = [
    { op: "create", urn: process, newState: newState! },
    { op: "delete", urn: container, oldState: oldState! },
  ];
  expect(textReview({ steps }, { stack: "test" })).toMatch(
    /^1 member is replaced;[^]*\nhost +is replaced +at once +hostAgentIn: it moves between a process and a container\n/,
  );
});
