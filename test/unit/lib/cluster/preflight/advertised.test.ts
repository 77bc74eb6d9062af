import { expect, test } from "vitest";
import {
  agentDrift,
  type ObservedCluster,
} from "../../../../../lib/cluster/observe/observedCluster.ts";
import { sharedClusterErrors } from "../../../../../lib/cluster/preflight/advertised.ts";
import { keyringFile, newKey } from "../../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { place } from "../../../support/settings.ts";

const [previous, next] = [newKey(), newKey()];
const other = (status: Member["status"]): Member => ({
  name: "laptop",
  address: "192.0.2.4",
  status,
  tags: {},
});
const seed = {
  id: "1",
  name: "serf-test-seed",
  isRunning: true,
  published: [],
  engine: onlyEngine,
  labels: { "serf.role": "seed" },
};

/** The stack was deployed with the previous key. */
function errorsOf(values: Record<string, string>, observed: Partial<ObservedCluster> = {}): string {
  const settings = parseSettings(
    { advertise: "192.0.2.10", gossipKey: previous, ...values },
    place,
  );
  const errors = sharedClusterErrors(settings, {
    inventory: { ...emptyInventory, containers: [seed] },
    members: [],
    others: [other("alive")],
    keys: [previous],
    files: new Map([["keyring", keyringFile([previous])]]),
    ...observed,
  }).join();
  for (const key of [previous, next]) expect(errors).not.toContain(key);
  return errors;
}

test("a stack may keep its key, rotate it, or adopt the key to which another stack has rotated", () => {
  expect(errorsOf({}, { others: [other("failed")] })).toBe("");
  expect(errorsOf({ gossipKey: next })).toBe("");
  expect(errorsOf({ gossipKey: next }, { keys: [next], others: [other("failed")] })).toBe("");
});

test.each([[[previous, next]], [[next, previous]], [[next]]])(
  "no step of another stack's rotation is undone (%#)",
  (keys) => {
    expect(errorsOf({}, { keys })).toMatch(/^gossipKey is not the key that serf-test-seed has/);
  },
);

test("a member that took part in a rotation is not recreated with the key of those that missed it", () => {
  const drifted = new Map([["serf-test-web-1", [agentDrift.otherKey]]]);
  expect(errorsOf({}, { drifted })).toMatch(/^gossipKey is not the key that serf-test-web-1 has/);
});

test("a rotation waits for failed members of others", () => {
  expect(errorsOf({ gossipKey: next }, { others: [other("failed")] })).toMatch(
    /cannot reach laptop.*force-leave/,
  );
});

test("advertise can be removed only when no other member is left", () => {
  expect(errorsOf({ advertise: "" })).toMatch(/^advertise is not set, .* with laptop/);
  expect(errorsOf({ advertise: "" }, { others: [] })).toBe("");
});

test("encryption is turned neither on nor off while members run", () => {
  const off = { gossipKey: "", encryptGossip: "false" };
  expect(errorsOf(off)).toMatch(/^encryptGossip is false, but the members run with encryption/);
  expect(errorsOf({}, { keys: [] })).toMatch(/^encryptGossip is true, but the members run without/);
  expect(errorsOf(off, { keys: [] })).toBe("");
});
