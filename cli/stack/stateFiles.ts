/** Works on the files of the embedded backend where Pulumi offers no command for it. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { mkdir, readdir, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { gunzipSync, zstdDecompressSync } from "node:zlib";
import { backendUrl } from "../../lib/pulumi/backend.ts";
import { project } from "../../lib/naming/names.ts";
import { ownFolder } from "../../lib/pulumi/ownFolder.ts";

interface StateFile {
  readonly version?: number;
  readonly checkpoint?: { readonly latest?: { readonly resources?: readonly unknown[] } };
}

const stateFolder = join(ownFolder, "state", ".pulumi");

/** Whether the state is kept in the project's own folder. */
export function hasEmbeddedBackend(env: NodeJS.ProcessEnv): boolean {
  return env["PULUMI_BACKEND_URL"] === pathToFileURL(resolve(ownFolder, "state")).href;
}

/** The file with a stack's state, which is compressed if the user has configured that. */
export function stateFile(stack: string, folder = stateFolder): string {
  const plain = join(folder, "stacks", project, `${stack}.json`);
  return ["", ".gz", ".zst"].map((extension) => plain + extension).find(existsSync) ?? plain;
}

/** False only if the backend certainly has no other stack, which spares most commands a run of Pulumi. */
export function mayHaveOtherStacks(stack: string, env: NodeJS.ProcessEnv): boolean {
  if (!hasEmbeddedBackend(env)) return true;
  const folder = dirname(stateFile(stack));
  return (
    existsSync(folder) && readdirSync(folder).some((name) => !name.startsWith(`${stack}.json`))
  );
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

/**
 * The deployment that `pulumi stack export` would print, without the time that Pulumi takes to start. Undefined unless the
 * file has a known version and the checksum that Pulumi recorded; Pulumi then has to read it, or say what is wrong.
 */
export function intactDeployment(stack: string, env: NodeJS.ProcessEnv): object | undefined {
  if (!hasEmbeddedBackend(env)) return undefined;
  try {
    const data = readFileSync(stateFile(stack));
    const checksum = createHash("md5").update(data).digest("base64");
    if (!readFileSync(`${stateFile(stack)}.attrs`, "utf8").includes(checksum)) return undefined;
    const { version, checkpoint } = JSON.parse(decompress(data)) as StateFile;
    return version === 3 || version === 4 ? checkpoint?.latest : undefined;
  } catch {
    return undefined;
  }
}

/** The newest of Pulumi's backups of the state that can be read and has resources. */
export async function newestBackup(stack: string): Promise<string | undefined> {
  const folder = join(stateFolder, "backups", project, stack);
  const names = await readdir(folder).catch(() => []);
  const files = [`${stateFile(stack)}.bak`, ...names.map((name) => join(folder, name))];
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

/** Removes the backups that Pulumi keeps next to the state after it has removed a stack. */
export async function removeCopies(stack: string): Promise<void> {
  const folder = dirname(stateFile(stack));
  const names = await readdir(folder).catch(() => []);
  const isCopy = (name: string) => name.startsWith(`${stack}.json`) && name.includes(".bak");
  for (const name of names.filter(isCopy)) await rm(join(folder, name), { force: true });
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
  const names = (await readdir(folder).catch(() => [])).filter((name) => name.endsWith(".attrs"));
  const files = names.map((name) => join(folder, name));
  // Another command may have removed one meanwhile.
  const empty = files.filter((file) => statSync(file, { throwIfNoEntry: false })?.size === 0);
  for (const file of empty) await rm(file, { force: true });
  return empty.length > 0;
}

/** Moves the files of a stack's state out of the backend, and returns their new folder. */
export async function archiveState(stack: string): Promise<string> {
  const folder = join(ownFolder, "aside", `${stack}-${Date.now()}`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const from = dirname(stateFile(stack));
  // Also files that belong to the state, such as the backup that Pulumi makes before each change.
  const names = readdirSync(from).filter((name) => name.startsWith(`${stack}.json`));
  for (const name of names) await rename(join(from, name), join(folder, name));
  return folder;
}
