import { afterEach, expect, test, vi } from "vitest";
import { addMember, deploy } from "../../support/program.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { runRelay } from "../../support/fakeMembers.ts";
import { stateOf, types } from "../../support/mocks.ts";

// Time passes only in the pauses between two polls.
vi.mock("../../../../lib/system/run.ts", async (original) => ({
  ...(await original<object>()),
  pause: (milliseconds: number) =>
    Promise.resolve(void vi.setSystemTime(Date.now() + milliseconds)),
}));

afterEach(() => void vi.useRealTimers());

/** Deploys a seed whose log level is that of an abandoned `up` for as long as `isBehind` says so. */
async function up(isBehind: (reloads: number) => boolean): Promise<number> {
  vi.useFakeTimers({ toFake: ["Date"] });
  const engine = new FakeEngine();
  const state = stateOf([
    [types.provider, "default-engine", {}],
    addMember(engine, "seed", "seed", "172.30.0.2"),
  ]);
  const seed = engine.containers[0]!;
  seed.labels = { ...seed.labels, "serf.group": "seed" };
  const reloads = () => engine.requests.filter((request) => request.includes("SIGUSR2")).length;
  runRelay(seed, () => {
    const LogLevel = isBehind(reloads()) ? "debug" : "";
    const Tags = { role: "seed" };
    return { Loaded: { Tags, EventHandlers: null, LogLevel, Edition: "", Templates: null } };
  });
  const config = { joiners: "0", hostAgent: "false", handlers: '{"load":false}' };
  await deploy({ engines: [engine], state, config });
  return reloads();
}

test("an `up` reloads only a member that has missed a reload", async () => {
  expect(await up(() => false)).toBe(0);
  expect(await up((reloads) => reloads === 0)).toBe(1);
});

test("an `up` fails if a member keeps reporting something else, although all resources have succeeded", async () => {
  await expect(up(() => true)).rejects.toThrow(
    "serf-test-seed: it has another log level than the last `up` declared.",
  );
});
