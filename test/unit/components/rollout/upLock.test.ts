import { expect, test, vi } from "vitest";
import { UpLock } from "../../../../components/rollout/upLock.ts";
import { isStartedByPulumi } from "../../../../lib/pulumi/packageFolder.ts";
import { labels } from "../../support/cluster.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";

vi.mock(import("../../../../lib/pulumi/packageFolder.ts"), { spy: true });

test.each([
  ["a program that Pulumi has started holds the lock while members change", true],
  ["an inline program releases it after the planning", false],
])("%s", async (_, isStarted) => {
  vi.mocked(isStartedByPulumi).mockReturnValue(isStarted);
  const [engine, lock] = [new FakeEngine(), new UpLock()];
  await lock.hold({ engines: [engine], owner: { labels } } as never);
  await lock.endPlanning();
  expect(engine.volumes.length > 0).toBe(isStarted);
  await lock.release();
  expect(engine.volumes).toEqual([]);
});
