import { expect, test } from "vitest";
import { eventConverter } from "../../../../cli/status/pageEvents.ts";
import { noStatus } from "../../../../cli/status/screen.ts";
import type { Member } from "../../../../lib/serf/members.ts";

const member = (name: string, tags: Member["tags"]): Member => ({
  name,
  tags,
  address: "10.0.0.1",
  status: "alive",
});

test("an update names only the members whose tags have changed", () => {
  const own = { ...member("a", { x: "1", y: "1" }), memberName: "a.east" };
  const members = [{ ...own, group: "web", host: undefined, app: undefined, seenBy: {} }];
  const convert = eventConverter({ ...noStatus, members, otherMembers: [member("b", {})] });
  const updated = (...members: Member[]) => convert({ type: "member-update", members }).names;
  expect(updated(member("a.east", { y: "1", x: "1" }), member("b", {}))).toEqual([]);
  expect(updated(member("a.east", { x: "2" }), member("b", {}))).toEqual(["a.east"]);
  expect(updated(member("a.east", { x: "2" }), member("c", {}))).toEqual(["c"]);
  expect(convert({ type: "member-join", members: [member("b", {})] }).names).toEqual(["b"]);
});

test("payloads can be told apart, but not be read or guessed", () => {
  const deploy = (payload: string) =>
    ({ type: "user", name: "deploy", payload: Buffer.from(payload), lamport: 1 }) as const;
  // Two fingerprints are the same by chance once in 65,536 times, so this compares several.
  const versions = ["1.2.3", "1.2.4", "1.2.5"].map(deploy);
  const convert = eventConverter(noStatus);
  const shown = versions.map(convert);
  expect(new Set(shown.map(({ fingerprint }) => fingerprint)).size).toBeGreaterThan(1);
  expect(versions.map(convert)).toEqual(shown);
  expect(JSON.stringify(shown)).not.toContain("1.2");
  expect(versions.map(eventConverter(noStatus))).not.toEqual(shown);
  expect(convert(deploy(""))).toEqual({ type: "user", names: ["deploy"] });
});
