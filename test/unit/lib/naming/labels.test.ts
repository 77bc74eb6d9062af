import { expect, test } from "vitest";
import { labelsOf, owns } from "../../../../lib/naming/labels.ts";

const identified = { labels: labelsOf("serf", "dev", "own"), recorded: new Set(["1"]) };
const previous = { labels: labelsOf("serf", "dev"), recorded: new Set(["1", "net"]) };
const found = (state: string | undefined, id: string, networks: readonly string[] = []) => ({
  id,
  networks,
  labels: labelsOf("serf", "dev", state),
});

test("an object with a state's identity belongs to that state, recorded or not", () => {
  expect(owns(identified, found("own", "1"))).toBe(true);
  expect(owns(identified, found("own", "2"))).toBe(true);
});

test("an object with another identity, or none, is foreign, whatever its name", () => {
  expect(owns(identified, found("other", "1"))).toBe(false);
  expect(owns(identified, found(undefined, "1"))).toBe(false);
});

test("a state that predates identities owns what it has recorded, and what is on its network", () => {
  expect(owns(previous, found(undefined, "1"))).toBe(true);
  expect(owns(previous, found(undefined, "2", ["net"]))).toBe(true);
  expect(owns(previous, found(undefined, "2", ["another"]))).toBe(false);
  expect(owns(previous, found("other", "2", ["net"]))).toBe(false);
});
