import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Side, Turns } from "../../../../../lib/cluster/rollout/turns.ts";
import { randomNumbers } from "../../../../support/random.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const sleep = (time: number) => new Promise<void>((resolve) => setTimeout(resolve, time));

test("the two sides never work at once, each works side by side, and all work ends", async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = randomNumbers(seed);
    const turns = new Turns(1000);
    const working = { cluster: 0, user: 0 };
    const seen: (typeof working)[] = [];
    const arrive = async (side: Side) => {
      await sleep(Math.floor(random() * 100));
      await turns.take(side, async () => {
        working[side]++;
        seen.push({ ...working });
        await sleep(Math.floor(random() * 50));
        working[side]--;
      });
    };
    const all = Array.from({ length: 30 }, () => arrive(random() < 0.5 ? "cluster" : "user"));
    await vi.runAllTimersAsync();
    await Promise.all(all);
    const overlaps = seen.filter(({ cluster, user }) => cluster > 0 && user > 0);
    expect(overlaps, `seed ${seed}`).toEqual([]);
    expect(Math.max(...seen.map(({ cluster, user }) => cluster + user))).toBeGreaterThan(1);
  }
});

test("work that needs the other side holds it back only for a while", async () => {
  const turns = new Turns(1000);
  const member: PromiseWithResolvers<void> = Promise.withResolvers();
  const replace = vi.fn(() => {
    member.resolve();
    return member.promise;
  });
  const both = [turns.take("user", () => member.promise), turns.take("cluster", replace)];
  await vi.advanceTimersByTimeAsync(999);
  expect(replace).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  await Promise.all(both);
  expect(replace).toHaveBeenCalledOnce();
});
