import { expect, test } from "vitest";
import type { AppRelease } from "../../../../../lib/apps/release/input.ts";
import { historyAfter, type ReleaseRecord } from "../../../../../lib/apps/release/record.ts";

type Images = Readonly<Record<string, string>>;

/** The record after the release of one group, in an `up` that declares these images. */
function release(previous: ReleaseRecord, group: string, declared: Images): ReleaseRecord {
  const apps = [{ group, check: { port: 80 } } as AppRelease];
  const name = declared[group]!;
  const others = Object.entries(declared)
    .filter(([other]) => other !== group)
    .map(([group, image]) => ({ group, image }));
  const images = { [group]: { name, reference: name, isPulled: false } };
  return historyAfter(apps, images, { apps, others }, previous);
}

const up = (previous: ReleaseRecord, declared: Images) =>
  Object.keys(declared).reduce((record, group) => release(record, group, declared), previous);

const history = ({ versions }: ReleaseRecord) =>
  versions.map((version) =>
    Object.values(version)
      .map(({ name }) => name)
      .sort()
      .join(" "),
  );

const first = up({ checks: undefined, versions: [] }, { a: "a1", b: "b1", c: "c1" });

test.each<[Images, string]>([
  [{ a: "a2", b: "b2", c: "c2" }, "a2 b2 c2"],
  [{ a: "a2", b: "b1", c: "c2" }, "a2 b1 c2"],
  [{ a: "a1", b: "b2", c: "c1" }, "a1 b2 c1"],
  [{ a: "a2", b: "b1", c: "c1" }, "a2 b1 c1"],
])("the releases of an up to %j add one version", (declared, version) => {
  const record = up(first, declared);
  expect(history(record)).toEqual([version, "a1 b1 c1"]);
  expect(Object.keys(record.checks!).sort()).toEqual(["a", "b", "c"]);
  expect(record.pending).toBeUndefined();
});

test("while a release is held back, each version of the others stays in the history", () => {
  const blocked = release(first, "a", { a: "a2", b: "b2", c: "c1" });
  const record = up(blocked, { a: "a3", b: "b2", c: "c1" });
  expect(history(record)).toEqual(["a3 b2 c1", "a2 b1 c1", "a1 b1 c1"]);
});

test("an app that no release has any more is forgotten", () => {
  const record = up(first, { a: "a1", b: "b1" });
  expect(history(record)[0]).toBe("a1 b1");
  expect(record.checks).not.toHaveProperty("c");
});
