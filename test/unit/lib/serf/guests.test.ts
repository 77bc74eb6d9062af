import { expect, test } from "vitest";
import { isGuestName, withoutGuests } from "../../../../lib/serf/guests.ts";

const members = ["serf-dev-seed", "monitor-1", "monitor", "a.b", "axb"].map((name) => ({
  name,
  address: "10.0.0.1",
  status: "alive" as const,
  tags: {},
}));
const others = (...guests: string[]) => withoutGuests(members, guests).map(({ name }) => name);

test("guests are not expected members", () => {
  expect(others()).toHaveLength(5);
  expect(others("monitor")).not.toContain("monitor");
  expect(others("monitor")).toContain("monitor-1");
  expect(others("monitor*")).toEqual(["serf-dev-seed", "a.b", "axb"]);
  expect(others("a.b")).toContain("axb");
});

test("a name must be meaningful", () => {
  expect(["monitor-*", "a", "*.example"].every(isGuestName)).toBe(true);
  expect(["*", "", "a b", "(x)", 7].some(isGuestName)).toBe(false);
});
