import { expect, test, vi } from "vitest";
import { fallbackImages } from "../../../../../lib/docker/images/fallbackImages.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { ofType, stateOf, types } from "../../../support/mocks.ts";
import { deploy } from "../../../support/program.ts";

const { runtimeImage: fallback } = fallbackImages;
const builtFrom = (standInRuntime?: string) =>
  stateOf([["serf:cluster:SerfImage", "image", { builder: "provider", standInRuntime }]]);

test.each([
  ["a new stack takes the pinned image", {}, [], [], undefined],
  ["a new stack takes the fallback image of the engine", {}, [], [fallback], fallback],
  ["a stack keeps its fallback image", {}, builtFrom(fallback), [], fallback],
  ["a stack keeps the pinned image", {}, builtFrom(), [fallback], undefined],
  ["npm chooses a fallback image", { SERF_RUNTIME_IMAGE: "own:1" }, builtFrom(), [], "own:1"],
  [
    "npm chooses the pinned image",
    { SERF_RUNTIME_IMAGE_PINNED: "true" },
    builtFrom(fallback),
    [fallback],
    undefined,
  ],
])("%s", async (_, variables, state, imageNames, expected) => {
  for (const [name, value] of Object.entries<string>(variables)) vi.stubEnv(name, value);
  const engine = new FakeEngine();
  engine.addImage("base", { names: imageNames });
  const { declared } = await deploy({ state, engines: [engine] });
  const { build } = ofType(declared, types.image)["image"]!.inputs;
  expect((build as { buildArgs: Record<string, string> }).buildArgs["RUNTIME_IMAGE"]).toBe(
    expected,
  );
});
