import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { invoke } from "../../support/invoke.ts";
import "../../../cli/start.ts";
import { removeEmptyStack } from "../../../cli/stack/recovery.ts";
import { deploy } from "../../../cli/pulumi/deploy.ts";
import { runPulumi } from "../../../cli/backend/runPulumi.ts";
import { resources } from "../support/deployed.ts";
import { FakeEngine } from "../support/fakeEngine.ts";

vi.mock(import("../../../cli/pulumi/deploy.ts"));
vi.mock(import("../../../cli/stack/selection.ts"));
vi.mock(import("../../../cli/stack/recovery.ts"));
vi.mock(import("../../../cli/backend/runPulumi.ts"));

beforeEach(() => {
  vi.resetAllMocks();
  vi.spyOn(console, "log").mockReturnValue();
  vi.mocked(deploy).mockResolvedValue(255);
});

afterEach(() => vi.restoreAllMocks());

const start = (exists: boolean) => invoke("start", [], { engines: [new FakeEngine()], exists });

test("an `up` that fails is no success", async () => {
  expect(await start(true)).toBe(255);
  expect(removeEmptyStack).not.toHaveBeenCalled();
});

test.each([
  ["is removed if it is empty", [], 1],
  ["is kept if it has resources", resources, 0],
])("the state of a first `up` that fails %s", async (_, resources, removals) => {
  vi.mocked(runPulumi).mockResolvedValue(JSON.stringify({ deployment: { resources } }));
  expect(await start(false)).toBe(255);
  expect(removeEmptyStack).toHaveBeenCalledTimes(removals);
});
