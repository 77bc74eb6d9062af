import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import type { ObservedCluster } from "../../../../../lib/cluster/observe/observedCluster.ts";
import { planAgents } from "../../../../../lib/cluster/plan/agents.ts";
import {
  advertisedAddressErrors,
  sharedClusterErrors,
} from "../../../../../lib/cluster/preflight/advertised.ts";
import { readRecordedState } from "../../../../../lib/cluster/state/recorded.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import { newKey } from "../../../../../lib/serf/keyring.ts";
import type { Member } from "../../../../../lib/serf/members.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { emptyInventory } from "../../../support/inventory.ts";
import { planInput } from "../../../support/planInput.ts";
import { place } from "../../../support/settings.ts";

// ../membership/keyChange.test.ts has the checks of the key.

const key = newKey();
const other: Member = { name: "laptop", address: "192.0.2.4", status: "alive", tags: {} };
const seed = {
  id: "1",
  name: "serf-test-seed",
  isRunning: true,
  published: [],
  engine: onlyEngine,
  labels: { "serf.role": "seed" },
};

async function errorsOf(values: Record<string, string>, observed: Partial<ObservedCluster> = {}) {
  const settings = parseSettings({ advertise: "192.0.2.10", gossipKey: key, ...values }, place);
  const errors = await sharedClusterErrors(settings, {
    inventory: { ...emptyInventory, containers: [seed] },
    members: [],
    others: [other],
    keys: [key],
    ...observed,
  });
  return errors.join();
}

test("advertise can be removed only when no other member is left", async () => {
  expect(await errorsOf({ advertise: "" })).toMatch(/^advertise is not set, .* with laptop/);
  expect(await errorsOf({ advertise: "" }, { others: [] })).toBe("");
});

test("encryption is turned neither on nor off while members run", async () => {
  const off = { gossipKey: "", encryptGossip: "false" };
  expect(await errorsOf(off)).toMatch(
    /^encryptGossip is false, but the members run with encryption/,
  );
  expect(await errorsOf({}, { keys: [] })).toMatch(
    /^encryptGossip is true, but the members run without/,
  );
  expect(await errorsOf(off, { keys: [] })).toBe("");
});

test("a restarting member excuses a port in use only if it publishes that port", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const values = {
    advertise: "192.0.2.10",
    gossipPort: String(port),
    joiners: "0",
    hostAgent: "false",
  };
  const settings = { ...parseSettings(values, place), publishAddress: "127.0.0.1" };
  const names = namesOf("serf", "test");
  const agents = planAgents(planInput(settings, names), readRecordedState([]));
  const restarting = { ...seed, isRunning: false, state: "restarting" };
  const errorsWith = (published: string[]) =>
    advertisedAddressErrors({ settings, names, agents }, [{ ...restarting, published }]);
  expect(await errorsWith([`127.0.0.1:${port}/tcp`, `127.0.0.1:${port}/udp`])).toEqual([]);
  expect(await errorsWith([])).toEqual([expect.stringMatching(/^gossipPort .* is in use/)]);
});
