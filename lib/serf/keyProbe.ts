/**
 * Finds out which gossip key an agent encrypts with, without joining it and without sending a key. An agent answers an
 * unknown type of message with an error, which it encrypts.
 *
 * Source of the format: `encryptLocalState` in net.go, and security.go, in https://github.com/hashicorp/memberlist
 */
import { type CipherGCMTypes, createDecipheriv } from "node:crypto";
import type { Engine } from "../docker/engine.ts";
import { ConnectionError, openTunnel, requestThroughTunnel } from "../docker/tunnel.ts";

const [unknownType, encryptedType] = [0xff, 10];

/** The message's type and length, which are authenticated, are followed by a version, the nonce, the content and the tag. */
const [headerEnd, nonceStart, nonceEnd, tagLength] = [5, 6, 18, 16];

/** Bytes; far more than the error has. */
const maxLength = 4096;

/** Milliseconds. */
const answerTimeout = 3000;

export type UsesKey = (key: string) => boolean;

/**
 * @param container the member from which the agent is contacted.
 * @returns undefined unless an agent with encryption answers at this `host:port`.
 * @throws EngineError if the engine does not answer, or the container does not run.
 */
export async function probeKey(
  engine: Engine,
  container: string,
  endpoint: string,
): Promise<UsesKey | undefined> {
  const tunnel = await openTunnel(engine, container, ["connect", endpoint]).catch(
    (error: unknown) => {
      if (!(error instanceof ConnectionError)) throw error;
    },
  );
  if (!tunnel) return undefined;
  const isComplete = (bytes: Buffer) => isEncryptedMessage(bytes) || bytes.length > maxLength;
  const request = Buffer.of(unknownType);
  const answer = await requestThroughTunnel(tunnel.stream, request, answerTimeout, isComplete);
  return isEncryptedMessage(answer) ? (key) => decrypts(answer, key) : undefined;
}

function isEncryptedMessage(bytes: Buffer): boolean {
  return (
    bytes.length >= nonceEnd + tagLength &&
    bytes[0] === encryptedType &&
    bytes.readUInt32BE(1) === bytes.length - headerEnd
  );
}

function decrypts(message: Buffer, key: string): boolean {
  const secret = Buffer.from(key, "base64");
  const algorithm = `aes-${secret.length * 8}-gcm` as CipherGCMTypes;
  try {
    const decipher = createDecipheriv(algorithm, secret, message.subarray(nonceStart, nonceEnd));
    decipher.setAAD(message.subarray(0, headerEnd)).setAuthTag(message.subarray(-tagLength));
    decipher.update(message.subarray(nonceEnd, -tagLength));
    decipher.final();
    return true;
  } catch {
    return false;
  }
}
