/** Works on the files of the embedded backend where Pulumi offers no command for it. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { join, resolve, basename } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { gunzipSync, zstdDecompressSync } from "node:zlib";
import { backendUrl } from "../../lib/pulumi/backend.ts";
import { project } from "../../lib/naming/names.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";

interface StateFile {
  readonly checkpoint?: { readonly latest?: { readonly resources?: readonly unknown[] } };
}

const stateFolder = join(ownFolder, "state", ".pulumi");
const statesFolder = join(stateFolder, "stacks", project);

/** Whether the state is kept in the project's own folder. */
export function hasEmbeddedBackend(env: NodeJS.ProcessEnv): boolean {
  return env["PULUMI_BACKEND_URL"] === pathToFileURL(resolve(ownFolder, "state")).href;
}

/** The file with a stack's state, which is compressed if the user has configured that. */
export function stateFile(stack: string, folder = stateFolder): string {
  const plain = join(folder, "stacks", project, `${stack}.json`);
  return ["", ".gz", ".zst"].map((extension) => plain + extension).find(existsSync) ?? plain;
}

/** False only if the backend certainly has no other stack, which Pulumi cannot say while that state is damaged. */
export function mayHaveOtherStacks(stack: string, env: NodeJS.ProcessEnv): boolean {
  return !hasEmbeddedBackend(env) || filesIn(statesFolder).length > filesOf(stack).length;
}

/** A stack's state, with its attributes and the backup that Pulumi makes before each change. */
function filesOf(stack: string): string[] {
  return filesIn(statesFolder).filter((file) => basename(file).startsWith(`${stack}.json`));
}

function filesIn(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}

/** A stack's state in a file backend, empty if it has none. Undefined for other backends, and if it cannot be read. */
export function localStateText(stack: string, env: NodeJS.ProcessEnv): string | undefined {
  const [, path] = /^file:\/\/([^?]*)/.exec(backendUrl(env)) ?? [];
  if (path === undefined) return undefined;
  try {
    const folder = decodeURIComponent(path).replace(/^~/, homedir());
    const file = stateFile(stack, join(folder, ".pulumi"));
    return existsSync(file) ? decompress(readFileSync(file)) : "";
  } catch {
    return undefined;
  }
}

function backupFolder(stack: string): string {
  return join(stateFolder, "backups", project, stack);
}

/** The newest of Pulumi's backups of the state that can be read and has resources. */
export function newestBackup(stack: string): string | undefined {
  const files = [`${stateFile(stack)}.bak`, ...filesIn(backupFolder(stack))];
  const time = (file: string) => statSync(file).mtimeMs;
  return files.filter(hasResources).sort((a, b) => time(b) - time(a))[0];
}

function hasResources(file: string): boolean {
  try {
    const { checkpoint } = JSON.parse(decompress(readFileSync(file))) as StateFile;
    return (checkpoint?.latest?.resources ?? []).length > 0;
  } catch {
    return false;
  }
}

/** Detects the compression by the first bytes, as Pulumi does. */
function decompress(data: Buffer): string {
  const magicBytes = data.subarray(0, 4).toString("hex");
  if (magicBytes.startsWith("1f8b")) return gunzipSync(data).toString();
  return (magicBytes === "28b52ffd" ? zstdDecompressSync(data) : data).toString();
}

/** Removes the backups of the state that Pulumi keeps after it has removed a stack. */
export async function removeCopies(stack: string): Promise<void> {
  const copies = filesOf(stack).filter((file) => basename(file).includes(".bak"));
  for (const path of [...copies, backupFolder(stack)])
    await rm(path, { recursive: true, force: true });
}

/**
 * Removes empty attributes files from a file backend. Pulumi can read a state whose attributes file is missing, but not
 * empty.
 *
 * @returns whether any file was removed.
 */
export async function removeEmptyAttributes(env: NodeJS.ProcessEnv): Promise<boolean> {
  const backend = env["PULUMI_BACKEND_URL"] ?? "";
  if (!backend.startsWith("file:///")) return false;
  const folder = join(fileURLToPath(backend), ".pulumi", "stacks", project);
  const files = filesIn(folder).filter((file) => file.endsWith(".attrs"));
  // Another command may have removed one meanwhile.
  const empty = files.filter((file) => statSync(file, { throwIfNoEntry: false })?.size === 0);
  for (const file of empty) await rm(file, { force: true });
  return empty.length > 0;
}

/** Moves the files of a stack's state out of the backend, and returns their new folder. */
export async function archiveState(stack: string): Promise<string> {
  const folder = join(ownFolder, "aside", `${stack}-${Date.now()}`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  for (const file of filesOf(stack)) await rename(file, join(folder, basename(file)));
  return folder;
}
