import { expect, test } from "vitest";
import { clientEnvironment, firstAnswer, mapParallel, pause } from "../../../../lib/system/run.ts";

test("the docker client treats our images as the provider does, and talks to the user's engine", () => {
  const env = { DOCKER_CONTENT_TRUST: "1", DOCKER_DEFAULT_PLATFORM: "linux/s390x" };
  const kept = { DOCKER_HOST: "tcp://there:2375", DOCKER_CONTEXT: "lab", PATH: "/bin" };
  expect(clientEnvironment({ ...env, ...kept })).toEqual(kept);
  expect(clientEnvironment({ DOCKER_BUILDKIT: "1" })).toEqual({ DOCKER_BUILDKIT: "1" });
});

test("mapParallel processes every item, never more at once than allowed", async () => {
  let running = 0;
  let most = 0;
  const done: number[] = [];
  await mapParallel([1, 2, 3, 4, 5], 2, async (item) => {
    most = Math.max(most, ++running);
    await new Promise((resolve) => setTimeout(resolve, 5));
    running--;
    done.push(item);
  });
  expect(most).toBe(2);
  expect(done.sort()).toEqual([1, 2, 3, 4, 5]);
});

test("mapParallel starts nothing after an error, and finishes what is running", async () => {
  const ended: number[] = [];
  const work = async (item: number) => {
    if (item === 1) throw new Error("one");
    await new Promise((resolve) => setTimeout(resolve, 5));
    ended.push(item);
  };
  await expect(mapParallel([1, 2, 3, 4], 2, work)).rejects.toThrow("one");
  expect(ended).toEqual([2]);
});

test("the first successful answer is returned; if all fail, the last error is reported", async () => {
  const asked: string[] = [];
  const ask = (one: string) => {
    asked.push(one);
    if (one.startsWith("silent")) return Promise.reject(new Error(`${one} does not answer`));
    return Promise.resolve(one === "empty" ? undefined : `answer of ${one}`);
  };
  expect(await firstAnswer(["silent", "empty", "a", "b"], ask)).toBe("answer of a");
  expect(asked).toEqual(["silent", "empty", "a"]);
  await expect(firstAnswer(["silent", "silent too"], ask)).rejects.toThrow("silent too does not");
  expect(await firstAnswer([], ask)).toBeUndefined();
});

test("mapParallel returns the results in the order of the items", async () => {
  expect(await mapParallel([20, 0, 1], 2, (delay) => pause(delay, delay))).toEqual([20, 0, 1]);
});
