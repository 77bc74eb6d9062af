import { expect, test } from "vitest";
import { inBatches, release } from "../../../../../lib/apps/release.ts";

test("an old container ends only after the new one gets the requests, and after its own last one", async () => {
  const did: string[] = [];
  const doing =
    (what: string) =>
    (containers: string | readonly string[] = []) => {
      did.push([what, containers].flat().join(" "));
      return Promise.resolve(undefined);
    };
  await release(
    [{ group: "web", instances: [{ container: "new" }] }],
    {
      containers: () =>
        Promise.resolve([
          { container: "old", isRunning: true, isReleased: true, claims: [] },
          { container: "new", isRunning: false, isReleased: false, claims: [] },
        ]),
      start: doing("start"),
      stop: doing("stop"),
      setReleased: doing("released"),
      tryOut: doing("try out"),
      changeOver: doing("change over"),
      drain: doing("drain"),
      prepare: doing("prepare"),
    },
    new AbortController().signal,
  );
  expect(did).toEqual([
    "released old",
    "prepare web",
    "start new",
    "try out new",
    "released new old",
    "change over",
    "released new",
    "drain old",
    "stop old",
  ]);
});

test.each([
  [[], 2, []],
  [[1], 2, [[1]]],
  [[1, 2, 3, 4], 4, [[1], [2, 3, 4]]],
  [[1, 2, 3, 4], 2, [[1], [2, 3], [4]]],
  [[1, 2, 3], 1, [[1], [2], [3]]],
])("of %j, at most %i at once: %j", (items, size, expected) => {
  expect(inBatches(items, size)).toEqual(expected);
});
