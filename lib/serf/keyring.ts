import { createHash, randomBytes } from "node:crypto";
import { byUsage, configCommand } from "../output/advice.ts";
import { parseJson } from "../system/json.ts";

/** The key lengths that Serf accepts, in bytes: AES-128, AES-192 and AES-256. */
const keyLengths = [16, 24, 32];

/** For AES-256, in base64. */
export function newKey(): string {
  return randomBytes(32).toString("base64");
}

/** Passes the key on standard input: other users can see the arguments of a process, and npm logs them. */
export function setKeyCommand(): string {
  return `\`openssl rand -base64 32 | ${configCommand("set", "--secret gossipKey")}\``;
}

function setKeyAdvice(): string {
  return byUsage(`; run ${setKeyCommand()}`, "");
}

export function missingGossipKeyError(): string {
  return `gossipKey is not set, but requireGossipKey is true, so a key generated with the stack is not allowed${setKeyAdvice()}`;
}

/** The validation error of a configured gossip key, as a sentence that never contains the key. */
export function gossipKeyError(key: string, isSecret: boolean): string | undefined {
  const formatError = (found: string) =>
    `gossipKey must be base64 of 16, 24 or 32 bytes, but ${found}${setKeyAdvice()}`;
  const bytes = Buffer.from(key, "base64");
  if (bytes.toString("base64") !== key) return formatError("is not base64");
  if (!keyLengths.includes(bytes.length)) return formatError(`has ${bytes.length} bytes`);
  if (!isSecret) {
    return (
      "gossipKey is in plain text in the stack's configuration, where anybody who can read the file can see it; " +
      `choose a new key and store it encrypted with ${setKeyCommand()}`
    );
  }
  return undefined;
}

/** The gossip key of a stack without encryption. */
export const noKey = "";

/** The content of an agent's keyring file. The first key encrypts; all keys decrypt. */
export function keyringFile(keys: readonly string[]): string {
  return `${JSON.stringify(keys.filter((key) => key !== noKey))}\n`;
}

/** The keys in a keyring file, the encrypting one first. Empty if the file is missing or invalid. */
export function parseKeyring(file: string | undefined): readonly string[] {
  const keys = parseJson(file ?? "[]");
  return Array.isArray(keys) && keys.every((key) => typeof key === "string") ? keys : [];
}

/**
 * The separately written parts of the configuration volume: `members` has the seed's configuration and the keys,
 * `hosts` the configuration of a host's container.
 */
export type SealedPart = "members" | "joiners" | "hosts";

/** The file in the configuration volume that shows whether the files of a part are unchanged. */
export function sealFile(part: SealedPart): string {
  return `seal-${part}`;
}

type Seal = Readonly<{ generation: string; files: readonly string[]; sum: string }>;

/** @param volumeFiles all files of the volume, by name; `files` are those of the part. */
export function createSeal(
  volumeFiles: ReadonlyMap<string, string>,
  files: readonly string[],
  generation: string,
): string {
  return JSON.stringify({ generation, files, sum: checksumOf(volumeFiles, files) });
}

/** The generation of all parts; undefined if a file was changed or removed since it was sealed. */
export function sealedGeneration(volumeFiles: ReadonlyMap<string, string>): string | undefined {
  const generation = intactGeneration(volumeFiles, "members");
  // Files cannot be deleted from the volume, so a stack whose host left its container keeps an old generation of this
  // part.
  const isHostsIntact =
    !volumeFiles.has(sealFile("hosts")) || intactGeneration(volumeFiles, "hosts") !== undefined;
  const isIntact = isHostsIntact && intactGeneration(volumeFiles, "joiners") === generation;
  return isIntact ? generation : undefined;
}

/** The generation of a part; undefined unless its files are as they were when it was sealed. */
export function intactGeneration(
  volumeFiles: ReadonlyMap<string, string>,
  part: SealedPart,
): string | undefined {
  try {
    const seal = JSON.parse(volumeFiles.get(sealFile(part)) ?? "{}") as Seal;
    return seal.sum === checksumOf(volumeFiles, seal.files) ? seal.generation : undefined;
  } catch {
    return undefined;
  }
}

function checksumOf(volumeFiles: ReadonlyMap<string, string>, files: readonly string[]): string {
  const contents = [...files].sort().map((name) => [name, volumeFiles.get(name) ?? null]);
  return createHash("sha256").update(JSON.stringify(contents)).digest("hex");
}
