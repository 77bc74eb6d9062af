import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import {
  type Fact,
  factsOf,
  factsVariable,
  parseFacts,
  recordedFacts,
  recordFact,
} from "../../../../lib/review/facts.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

afterEach(() => vi.unstubAllEnvs());

test("facts arrive as they were recorded, even if their text looks like another fact", () => {
  const file = join(temporaryFolder(), "facts");
  vi.stubEnv(factsVariable, file);
  const recorded: Fact[] = [
    { kind: "note", note: 'a\n{"kind":"unreleased","instance":"db-1"}' },
    { kind: "unreleased", instance: "web-1" },
  ];
  const state = {};
  for (const fact of recorded) recordFact(state, fact);
  const facts = parseFacts(readFileSync(file, "utf8"));
  expect(facts).toEqual(recorded);
  expect(factsOf({ facts }, "unreleased")).toEqual([recorded[1]]);
  expect([recordedFacts(state), recordedFacts({})]).toEqual([recorded, []]);
});
