import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { markdownReview, maxCharacters, textReview } from "../../../../lib/review/markdown.ts";
import {
  failedOnlyByPolicy,
  policySentences,
  type PolicyViolation,
  refusal,
  violationsIn,
  parsePreview,
  withoutReplacementHalves,
} from "../../../../lib/review/preview.ts";

const read = (...path: string[]) => readFileSync(join(import.meta.dirname, ...path), "utf8");
const grow = parsePreview(read("previews", "grow.json"))!;
/** What Pulumi says when policies refuse a preview, and the log of its events, shortened. */
const refused = {
  preview: { ...grow, diagnostics: [{ severity: "error", message: "error: preview failed\n" }] },
  violations: violationsIn(read("events", "refused.jsonl")),
};

const mandatory = (policy: string, message: string, resource?: string): PolicyViolation => ({
  policy,
  message,
  resource,
  isMandatory: true,
});
const advisory = (policy: string, message: string): PolicyViolation => ({
  policy,
  message,
  resource: undefined,
  isMandatory: false,
});

test("what is removed while its network is replaced counts as deleted, and a replacement counts once", () => {
  const steps = [
    { op: "delete-replaced", urn: "joiner-2" },
    { op: "delete-replaced", urn: "network" },
    { op: "replace", urn: "network" },
    { op: "create-replacement", urn: "network" },
    // A failed `up` has left the previous one in the state.
    { op: "same", urn: "image" },
    { op: "delete-replaced", urn: "image" },
  ];
  expect(withoutReplacementHalves({ steps }).steps).toEqual([
    { op: "delete", urn: "joiner-2" },
    { op: "replace", urn: "network" },
    { op: "same", urn: "image" },
  ]);
});

test("violations are found among the events of a real preview", () => {
  expect(refused.violations).toEqual([
    mandatory("member-limit", "The stack must have at most 4 members, but has 5."),
    {
      ...mandatory(
        "no-open-ports",
        'ports.ip of port 7946 must be one address, such as 127.0.0.1, but is "0.0.0.0".',
        "joiner-3",
      ),
      isMandatory: false,
    },
    mandatory(
      "no-secret-in-environment",
      "RPC_TOKEN has a value and is named like a secret, which must be passed as stdin of a command, or a file that only the " +
        "agent reads.",
      "joiner-2",
    ),
    mandatory("not-privileged", "privileged must be false, but is true.", "joiner-1"),
    mandatory("not-privileged", "privileged must be false, but is true.", "joiner-2"),
  ]);
  expect(violationsIn("")).toEqual([]);
});

test("a policy that reports only its description is shown with that description", () => {
  const event = {
    policyName: "a",
    enforcementLevel: "advisory",
    message: "Room for all.\n",
    resourceUrn: "urn:pulumi:dev::serf::pulumi:pulumi:Stack::serf-dev",
  };
  expect(violationsIn(JSON.stringify({ policyEvent: event }))).toEqual([
    advisory("a", "Room for all."),
  ]);
});

test("a refusal names each policy once, and advisory policies refuse nothing", () => {
  const violations = [mandatory("a", "x", "one"), mandatory("a", "y", "two"), mandatory("b", "z")];
  expect(refusal({ violations })).toBe("Refused by policy: a, b. ");
  expect(refusal({ violations: [advisory("a", "x")] })).toBe("");
});

test("a preview that also failed for another reason is not a review", () => {
  const { preview, violations } = refused;
  expect(failedOnlyByPolicy({ ...preview, violations })).toBe(true);
  const diagnostics = [...preview.diagnostics, { severity: "error", message: "no engine" }];
  expect(failedOnlyByPolicy({ ...preview, diagnostics, violations })).toBe(false);
  expect(failedOnlyByPolicy({ ...preview, violations: [advisory("a", "x")] })).toBe(false);
  expect(failedOnlyByPolicy({ violations })).toBe(false);
});

test("a violation shared by several resources is reported once", () => {
  const of = (...names: string[]) => names.map((name) => mandatory("a", "x is 1.", name));
  expect(policySentences(of("j-1", "j-2"))).toEqual(["a (j-1, j-2): x is 1."]);
  expect(policySentences(of("j-1", "j-2", "j-3", "j-4"))).toEqual([
    "a (j-1, j-2, j-3 and 1 more): x is 1.",
  ]);
  expect(policySentences([...of("j-1"), mandatory("a", "y is 2.", "j-1")])).toHaveLength(2);
});

describe("a review", () => {
  const violations = [
    mandatory("not-privileged", "privileged must be false, but is true.", "joiner-4"),
    advisory("neighbour-table", "The table has 1024."),
  ];
  const of = { stack: "cap" };

  test("begins with what policies refuse, and lists what they advise", () => {
    expect(textReview({ ...grow, violations }, of)).toMatch(
      new RegExp(
        "^Refused by policy: not-privileged. 2 members join, no other member is touched.\n" +
          "CAUTION: not-privileged \\(joiner-4\\): privileged must be false, but is true.\n" +
          "Advised by policy: neighbour-table: The table has 1024.\n",
      ),
    );
    const review = markdownReview({ ...grow, violations }, of);
    expect(review).toContain("**Refused by policy: not-privileged. 2 members join,");
    expect(review).toContain("> [!CAUTION]\n> not-privileged (joiner-4): privileged must be false");
    expect(review).toContain("\n\nAdvised by policy: neighbour-table: The table has 1024.\n\n");
  });

  test("stays short enough for a comment", () => {
    const many = Array.from({ length: 2000 }, (_, index) =>
      mandatory("a", `ports is ${"x".repeat(100)}${index}.`, `joiner-${index}`),
    );
    const review = markdownReview({ ...grow, violations: many }, of);
    expect(review.length).toBeLessThanOrEqual(maxCharacters);
    expect(review).toContain("and 1980 more");
  });
});
