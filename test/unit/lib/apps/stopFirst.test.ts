import { expect, test } from "vitest";
import { stopRuleOf } from "../../../../lib/apps/stopFirst.ts";
import { parseSettings } from "../../../../lib/settings/settings.ts";
import { place } from "../../support/settings.ts";

const shared = { sharedVolumes: { db: "/db" } };

test.each([
  [shared, 1, "auto"],
  [{ hostFolders: { "/db": "/srv/db" } }, 1, "auto"],
  [shared, 2, undefined],
  [{ ...shared, stopFirst: false }, 1, undefined],
  [{ stopFirst: true }, 2, true],
  [{}, 1, undefined],
])("an app with %j and the count %i has the rule %s", (more, count, rule) => {
  const groups = JSON.stringify({ db: { count, app: { image: "postgres:18", ...more } } });
  const { app } = parseSettings({ groups }, place).groups.find(({ name }) => name === "db")!;
  expect(stopRuleOf(app!, count)).toBe(rule);
});
