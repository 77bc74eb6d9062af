// Source: https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/nodejs/runtime/rpc.ts
const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";

/**
 * An exported state wraps a secret in an object, with either its plaintext or its ciphertext. Ciphertext yields null.
 */
export function decodeSecret(value: unknown): unknown {
  const { [signatureKey]: signature, plaintext = "null" } = (value ?? {}) as Record<
    string,
    unknown
  >;
  return signature === secretSignature ? (JSON.parse(String(plaintext)) as unknown) : value;
}
