import { statSync } from "node:fs";
import { mkdtemp, realpath, rename, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Writes a file atomically, since another program may be reading it. A symbolic link stays a link. */
export async function replaceFile(file: string, text: string | Buffer): Promise<void> {
  const target = await realpath(file).catch(() => file);
  const mode = statSync(target, { throwIfNoEntry: false })?.mode;
  const temporaryFile = `${target}.${process.pid}`;
  await writeFile(temporaryFile, text, { mode });
  await rename(temporaryFile, target);
}

/** Gives the work a folder that only this user can read, and removes it afterwards. */
export async function withTemporaryFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "serf-"));
  return await work(folder).finally(() => rm(folder, { recursive: true, force: true }));
}
