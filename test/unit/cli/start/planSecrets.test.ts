import { expect, test } from "vitest";
import { withUnknownSecrets } from "../../../../cli/start/planSecrets.ts";
import { commandType, unknownString } from "../../../../lib/naming/resourceTypes.ts";

const signature = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };
const encrypted = (ciphertext: string) => ({ ...signature, ciphertext });
const unknownSecret = { ...signature, plaintext: `"${unknownString}"` };

/** As Pulumi saved it with the official plugin and a passphrase. */
const empty = encrypted("v1:o1efr5n44MY2FI9f:GcibMA1+yTVORwtAqXam2CXC");

const planWith = (stdin: unknown, kind = "updates", type: string = commandType) => ({
  manifest: { version: "3.281.0" },
  resourcePlans: {
    deleted: { steps: ["delete"] },
    same: { goal: { type, inputDiff: {} } },
    changed: { goal: { type, inputDiff: { [kind]: { create: "cat", stdin } } } },
  },
});

test.each(["adds", "updates"])("an empty secret among a command's %s becomes unknown", (kind) => {
  expect(withUnknownSecrets(planWith(empty, kind))).toEqual(planWith(unknownSecret, kind));
});

test("so does a secret whose ciphertext does not show its length", () => {
  expect(withUnknownSecrets(planWith(encrypted("AAABAJ3x")))).toEqual(planWith(unknownSecret));
});

test.each([
  ["a known secret", planWith(encrypted(`v1:bm9uY2U=:${Buffer.alloc(19).toString("base64")}`))],
  ["a plain input", planWith("")],
  ["another type of resource", planWith(empty, "updates", "acme:index:Thing")],
])("the plan still fixes %s", (_, plan) => {
  expect(withUnknownSecrets(plan)).toEqual(plan);
});
