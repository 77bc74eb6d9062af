import { expect, test } from "vitest";
import { release } from "../../../../../lib/apps/release/release.ts";
import { inBatches } from "../../../../../lib/apps/release/startup.ts";

test("an old container stops only after traffic has switched to the new one and its last request has finished", async () => {
  const did: string[] = [];
  const doing =
    (what: string) =>
    (containers: string | readonly string[] = []) => {
      did.push([what, containers].flat().join(" "));
      return Promise.resolve(undefined);
    };
  const web = {
    group: "web",
    image: "1",
    isOfReleasedApp: true,
    volumes: [],
    claims: [],
    data: [],
  };
  await release(
    [{ group: "web", instances: [{ container: "new" }] }],
    {
      containers: () =>
        Promise.resolve([
          { ...web, container: "old", isRunning: true, isReleased: true },
          { ...web, container: "new", isRunning: false, isReleased: false },
        ]),
      start: doing("start"),
      stop: doing("stop"),
      setReleased: doing("released"),
      checkCandidates: doing("try out"),
      recheck: doing("check again"),
      awaitRetry: () => Promise.resolve(false),
      watch: (containers) => doing("watch")(containers).then(() => []),
      switchOver: doing("change over"),
      switchBack: async (isNeeded) => await doing("change back")(String(await isNeeded)),
      drain: doing("drain"),
      prepare: doing("prepare"),
      record: doing("record"),
      route: (_, containers) => doing("route")(containers),
      restoreFiles: doing("restore"),
      findUnhealthy: () => Promise.resolve([]),
    },
    new AbortController().signal,
  );
  expect(did).toEqual([
    "released old",
    "route old",
    "prepare web",
    "start new",
    "try out new",
    "route new",
    "check again new",
    "released new old",
    "change over",
    "watch new",
    "change back false",
    "record web",
    "released new",
    "route new",
    "drain old",
    "stop old",
    "check again new",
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
