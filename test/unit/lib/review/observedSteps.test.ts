import { expect, test } from "vitest";
import { observedSteps } from "../../../../lib/review/observedSteps.ts";

const own = (name: string, more: object = {}, type = "docker:index/volume:Volume") => ({
  urn: `urn:pulumi:dev::serf::${type}::${name}`,
  type,
  name,
  identity: undefined,
  inputs: {},
  outputs: {},
  isNew: false,
  runs: false,
  ...more,
});

function stepsOf(previewed: ReturnType<typeof own>[], isWholeStack = true) {
  const recorded = [own("kept"), own("replaced"), own("gone"), own("a", {}, "pulumi:providers:b")];
  return observedSteps(previewed, { recorded, settings: [], retainData: false, isWholeStack }).map(
    ({ op, urn }) => `${op} ${urn.split("::").at(-1)!}`,
  );
}

const previewed = [own("kept"), own("replaced", { isNew: true }), own("added", { isNew: true })];

test("the user's own resources have steps, but not those of another program", () => {
  expect(stepsOf(previewed)).toEqual([
    "same kept",
    "replace replaced",
    "create added",
    "delete gone",
  ]);
  expect(stepsOf(previewed, false)).toEqual([]);
});

test("a resource that may have been renamed is not called deleted", () => {
  expect(stepsOf([...previewed, own("renamed", { hasAliases: true })])).toEqual([]);
});
