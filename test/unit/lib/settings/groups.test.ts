import { describe, expect, test } from "vitest";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { errorLike, settingsErrorsOf, place } from "../../support/settings.ts";

describe("groups", () => {
  const groupsOf = (groups: object, more: Record<string, string> = {}) =>
    parseSettings({ groups: JSON.stringify(groups), ...more }, place).groups;

  test("are in addition to joiners without a group, whose default is 3 only without groups", () => {
    const plain = { name: "joiner", count: 0, tags: {}, image: {}, on: {} };
    expect(groupsOf({})).toEqual([{ ...plain, count: 3 }]);
    expect(groupsOf({ web: 2 })).toEqual([plain, { ...plain, name: "web", count: 2 }]);
    expect(groupsOf({ web: 2 }, { joiners: "1" })[0]).toEqual({ ...plain, count: 1 });
  });

  test("have their own count, tags and image", () => {
    const own = { count: 1, tags: { rack: "7" } };
    const image = { serfVersion: "0.10.4" };
    expect(groupsOf({ db: { ...own, ...image } })[1]).toEqual({
      name: "db",
      ...own,
      image,
      on: {},
    });
  });

  test("have a count that may be quoted, as joiners may", () => {
    expect(groupsOf({ web: { count: "2" }, db: "1" }).map(({ count }) => count)).toEqual([0, 2, 1]);
  });

  test.each<[string, object]>([
    [`groups has the name "seed", but a name must be made of lower-case letters`, { seed: 1 }],
    [`groups has the name "Web", but a name must be made of lower-case letters`, { Web: 1 }],
    [
      `groups has the name "joiner", which is reserved for the group of the setting joiners; rename it`,
      { joiner: 1 },
    ],
    [`groups.web.count must be a whole number from 0 to 1000, but is "-1"`, { web: -1 }],
    [`groups.web.count must be a whole number…, but is "two"`, { web: { count: "two" } }],
    [`groups.web.count must be a whole number…, but is not set`, { web: {} }],
    [
      `groups.web.tags has the name "role", but a name must be made of letters`,
      { web: { count: 1, tags: { role: "x" } } },
    ],
    [`groups.web.tags.rack is 7, which is not a string`, { web: { count: 1, tags: { rack: 7 } } }],
    [`groups.web.tags must be a map, but is "a"`, { web: { count: 1, tags: "a" } }],
    [`groups.web.on must be a map, but is "ssd"`, { web: { count: 1, on: "ssd" } }],
    [
      `groups.web.on has the name "a=b", but a name must be`,
      { web: { count: 1, on: { "a=b": "c" } } },
    ],
    [
      `groups.web.on.disk must be a string of letters…, but is "a b"`,
      { web: { count: 1, on: { disk: "a b" } } },
    ],
    [`groups.web.on.rack is 7, which is not a string`, { web: { count: 1, on: { rack: 7 } } }],
    [
      `groups.web.on is {"disk":"ssd"}, but no engine in engines has these labels; add`,
      { web: { count: 1, on: { disk: "ssd" } } },
    ],
    [
      "groups.web.size is not a setting; the settings are count, tags, handlers, agent, workload, app, on, serfVersion, builderImage, runtimeImage",
      { web: { count: 1, size: 2 } },
    ],
    [`groups.web.count must be a whole number…, but is "[2]"`, { web: { count: [2] } }],
    [`groups.web.count must be a whole number…, but is "2.5"`, { web: { count: "2.5" } }],
    [`groups.web.serfVersion must be one of…, but is "1"`, { web: { count: 1, serfVersion: "1" } }],
    [
      `joiners and groups must have at most 1000 joiners in total, but have 1200`,
      { a: 600, b: 600 },
    ],
    [`joiners and groups have 222, but subnet 172.30.0.0/24 has room for 221`, { a: 220, b: 2 }],
  ])("%s", (expected, groups) => {
    expect(settingsErrorsOf({ groups: JSON.stringify(groups) }).join("\n")).toMatch(
      errorLike(expected),
    );
  });
});
