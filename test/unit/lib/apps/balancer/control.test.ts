import { expect, test, vi } from "vitest";
import {
  queryBalancer,
  balancerStatus,
  whyNotReady,
} from "../../../../../lib/apps/balancer/control.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";

const engine = new FakeEngine();
const run = vi.fn<(command: readonly string[]) => string>();
engine.addContainer("one", { run });

const responds = (result: unknown) => run.mockReturnValueOnce(JSON.stringify(result));
const fails = (reason: string) =>
  run.mockImplementationOnce(() => {
    throw new Error(reason);
  });

test("a long request is split into arguments that the kernel accepts, between whole characters", async () => {
  const request = { command: "check", config: "a😀".repeat(100_000) } as const;
  responds(null);
  await queryBalancer(engine, "one", request);
  const pieces = run.mock.lastCall![0].slice(1).map((piece) => Buffer.from(piece));
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(128 * 1024);
  expect(JSON.parse(Buffer.concat(pieces).toString())).toEqual(request);
});

test("an app's own reason phrase is not passed on", async () => {
  responds({ servers: [{ check: "answered 500 postgres://ada:secret@db" }] });
  expect((await balancerStatus(engine, "one")).servers).toEqual([{ check: "answered 500" }]);
});

test("a balancer that is not ready says why", async () => {
  responds({ isReady: false, failure: "HAProxy is not started: wrong" });
  expect(await whyNotReady(engine, "one")).toContain("wrong");
  fails("timeout");
  expect(await whyNotReady(engine, "one")).toBeDefined();
});
