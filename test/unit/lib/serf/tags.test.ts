import { expect, test } from "vitest";
import { memberTags } from "../../../../lib/serf/tags.ts";

test("a group's tags override the common ones, and nothing overrides the role", () => {
  const tags = memberTags("web", { rack: "a", site: "x", role: "own" }, { rack: "b" });
  expect(tags).toEqual({ rack: "b", site: "x", role: "web" });
});
