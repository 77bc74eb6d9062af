import { expect, test } from "vitest";
import { similarName } from "../../../../lib/output/spelling.ts";
import { table } from "../../../../lib/settings/table.ts";

const names = Object.keys(table);

test("every setting is found after any one typing error", () => {
  for (const name of names) {
    for (let at = 0; at < name.length; at++) {
      const [head, letter, next, tail] = [
        name.slice(0, at),
        name.charAt(at),
        name.charAt(at + 1),
        name.slice(at + 2),
      ];
      for (const middle of [next, `x${next}`, `x${letter}${next}`, next + letter]) {
        expect(similarName(head + middle + tail, ["unrelated", name])).toBe(name);
      }
    }
  }
});

test.each([
  ["HOST_AGENT_IN", "hostAgentIn"],
  ["maxUnavialble", "maxUnavailable"],
  ["url", undefined],
  ["greeting", undefined],
  ["", undefined],
])("the setting most similar to %j is %s", (typed, name) => {
  expect(similarName(typed, names)).toBe(name);
});
