// Source: https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/nodejs/runtime/rpc.ts
const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

/**
 * An exported state wraps a secret in an object, with either its plaintext or its ciphertext. Ciphertext yields null. In
 * the state that a program reads, a secret that contains another is still wrapped, with its value.
 */
export function decodeSecret(wrapped: unknown): unknown {
  const {
    [signatureKey]: signature,
    plaintext = "null",
    value,
  } = (wrapped ?? {}) as Record<string, unknown>;
  if (signature !== secretSignature) return wrapped;
  return value ?? (JSON.parse(String(plaintext)) as unknown);
}
