import { expect, test } from "vitest";
import { plannedTriggers } from "../../../../../lib/docker/images/savedPlan.ts";
import { imageType, unknownString } from "../../../../../lib/naming/resourceTypes.ts";
import { withEachValueReplaced } from "../../../support/replacedValues.ts";

const planWith = (inputDiff: object) => ({
  resourcePlans: {
    [`urn:pulumi:dev::serf::serf:cluster:App$${imageType}::db-app`]: { goal: { inputDiff } },
  },
});

test.each([
  [{}, ["recorded"]],
  [{ adds: { pullTriggers: ["sha256:1", "pulled"] } }, ["sha256:1", "pulled"]],
  [{ updates: { pullTriggers: ["sha256:2"] } }, ["sha256:2"]],
  [{ deletes: ["pullTriggers"] }, []],
  [{ updates: { pullTriggers: unknownString } }, undefined],
])("a plan with the changes %j allows the triggers %j", (changes, expected) => {
  expect(plannedTriggers(planWith(changes), "db-app", ["recorded"])).toEqual(expected);
});

test("a plan says nothing of an image that it does not have", () => {
  expect(plannedTriggers(planWith({}), "app", [])).toBeUndefined();
});

test("whatever is wrong in a plan, the result is a list of strings or nothing", () => {
  const plan = planWith({ adds: { pullTriggers: ["sha256:1"] }, deletes: ["name"] });
  for (const wrong of [null, 7, "text", [], [null], {}]) {
    for (const damaged of withEachValueReplaced(plan, wrong)) {
      const triggers = plannedTriggers(damaged, "db-app", []) ?? [];
      expect(triggers).toEqual(triggers.map(String));
    }
  }
});
