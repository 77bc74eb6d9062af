import { expect, test, vi } from "vitest";
import {
  queryBalancer,
  balancerStatus,
  whyNotReady,
} from "../../../../../lib/apps/balancer/control.ts";
import { EngineError } from "../../../../../lib/docker/api.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { execute } from "../../../../../lib/docker/exec.ts";

vi.mock("../../../../../lib/docker/exec.ts", () => ({ execute: vi.fn() }));

const responds = (result: unknown) =>
  vi.mocked(execute).mockResolvedValueOnce(JSON.stringify(result));
const fails = (reason: string) =>
  vi.mocked(execute).mockRejectedValueOnce(new EngineError("exec", reason));

test("a long request is split into arguments that the kernel accepts, between whole characters", async () => {
  const request = { command: "check", config: "a😀".repeat(100_000) } as const;
  responds(null);
  await queryBalancer(clientEngine(), "one", request);
  const pieces = vi
    .mocked(execute)
    .mock.lastCall![2].slice(1)
    .map((piece) => Buffer.from(piece));
  expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(128 * 1024);
  expect(JSON.parse(Buffer.concat(pieces).toString())).toEqual(request);
});

test("an app's own reason phrase is not passed on", async () => {
  responds({ servers: [{ check: "answered 500 postgres://ada:secret@db" }] });
  expect((await balancerStatus(clientEngine(), "one")).servers).toEqual([
    { check: "answered 500" },
  ]);
});

test("a balancer that is not ready says why", async () => {
  responds({ isReady: false, failure: "HAProxy is not started: wrong" });
  expect(await whyNotReady(clientEngine(), "one")).toContain("wrong");
  fails("timeout");
  expect(await whyNotReady(clientEngine(), "one")).toBeDefined();
});

test.each([
  'OCI runtime exec failed: exec: "balancerctl": executable file not found in $PATH: unknown',
  "executable file `balancerctl` not found in $PATH: No such file or directory",
])("an outdated balancer is ready if it has its marker: %s", async (reason) => {
  fails(reason);
  vi.mocked(execute).mockResolvedValueOnce("configured\nready\n");
  expect(await whyNotReady(clientEngine(), "one")).toBeUndefined();
  fails(reason);
  vi.mocked(execute).mockResolvedValueOnce("configured\nsilent\n");
  expect(await whyNotReady(clientEngine(), "one")).toContain("HAProxy");
});
