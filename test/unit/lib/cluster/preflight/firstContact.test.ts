import { expect, test } from "vitest";
import { firstContactWarnings } from "../../../../../lib/cluster/preflight/firstContact.ts";
import { unknownString } from "../../../../../lib/naming/resourceTypes.ts";
import { groupConfig } from "../../../../../lib/serf/config.ts";
import { newKey } from "../../../../../lib/serf/keyring.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { place } from "../../../support/settings.ts";

const [first, second] = ["192.0.2.11:25000", "cluster.example:25000"];

/** @param deployed the seed's peers. Default: the stack is new. */
function warningOf(peers: string[], deployed?: string[], agent: object = {}): string {
  const values = { peers: JSON.stringify(peers), agent: JSON.stringify(agent) };
  const settings = parseSettings(
    { advertise: "192.0.2.10", gossipKey: newKey(), ...values },
    place,
  );
  const files =
    deployed && new Map([["seed.json", groupConfig({ tags: {}, join: [], peers: deployed }, "")]]);
  return firstContactWarnings(settings, { files }).join();
}

test("only a peer that the seed does not have yet gets a warning, also in a new stack", () => {
  expect(warningOf([first])).toMatch(/^peers adds 192.0.2.11:25000\. .* skip .* Plain agents/);
  expect(warningOf([first, second], [first])).toContain(`peers adds ${second}.`);
  expect(warningOf([unknownString])).toContain("peers adds another stack's output.");
  expect(warningOf([first], [first, second])).toBe("");
  expect(warningOf([])).toBe("");
  expect(warningOf(["192.0.2.10:25000"])).toBe("");
});

test("with replay_on_join, the warning says that the handlers run past events", () => {
  expect(warningOf([first], [], { replay_on_join: true })).toContain("handlers run the other");
});
