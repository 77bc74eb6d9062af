import { expect, test } from "vitest";
import { findUnhealthy } from "../../../../lib/apps/siteHealth.ts";
import { EngineError } from "../../../../lib/docker/api.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

test.each([
  ["running", []],
  ["paused", ["web-1 is paused"]],
  ["exited", ["web-1 exited with code 3"]],
] as const)("a worker that is %s is reported as %j", async (state, expected) => {
  const engine = new FakeEngine();
  engine.addContainer("app", { state, exitCode: 3 });
  const instance = { group: "web", id: "web-1", container: "app", engine, askedBy: "member" };
  const failures = await findUnhealthy([
    { ...instance, check: undefined, minUptime: 0, startTimeout: 9 },
  ]);
  expect(failures).toEqual(expected.map((text) => expect.stringContaining(text) as string));
});

test("a removed container is reported, but an engine that is down is an error", async () => {
  const instance = { group: "web", id: "web-1", container: "app", askedBy: "member" };
  const findOn = (engine: FakeEngine) =>
    findUnhealthy([{ ...instance, engine, check: undefined, minUptime: 0, startTimeout: 9 }]);
  expect(await findOn(new FakeEngine())).toEqual([
    expect.stringContaining("web-1 has no container"),
  ]);
  await expect(findOn(Object.assign(new FakeEngine(), { isDown: true }))).rejects.toThrow(
    EngineError,
  );
});
