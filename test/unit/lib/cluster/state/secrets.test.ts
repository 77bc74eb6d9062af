import { expect, test } from "vitest";
import { decodeSecret } from "../../../../../lib/cluster/state/secrets.ts";

const signature = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

test.for([
  ["no secret", { a: 1 }, { a: 1 }],
  ["an export's plaintext", { ...signature, plaintext: '{"a":1}' }, { a: 1 }],
  ["an export's ciphertext", { ...signature, ciphertext: "v1:x:y" }, null],
  ["what the SDK leaves of a secret in a secret", { ...signature, value: { a: 1 } }, { a: 1 }],
] as const)("decodes %s", ([, wrapped, expected]) => {
  expect(decodeSecret(wrapped)).toEqual(expected);
});
