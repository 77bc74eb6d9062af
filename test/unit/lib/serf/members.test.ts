import { expect, test } from "vitest";
import { formatMembers } from "../../../../lib/serf/members.ts";
import { formatTable } from "../../../../lib/output/table.ts";

test("tables are aligned and have no trailing spaces", () => {
  expect(
    formatTable([
      ["A", "LONG"],
      ["longer", "b"],
    ]),
  ).toBe("A       LONG\nlonger  b");
  const tags = { role: "seed", rack: "1" };
  expect(formatMembers([{ name: "seed", address: "10.0.0.1", status: "alive", tags }])).toBe(
    "NAME  ADDRESS   STATUS  TAGS\nseed  10.0.0.1  alive   rack=1,role=seed",
  );
});
