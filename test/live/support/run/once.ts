import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { inject } from "vitest";
import { withLock } from "../../../../lib/system/lock.mjs";

/**
 * A folder that the first test file to ask for it fills, while the others wait. It lasts until the run ends. The global
 * setup does not fill it, since most runs of single files do not need it.
 */
export async function madeOnce(
  name: string,
  fill: (folder: string) => Promise<unknown>,
): Promise<string> {
  const folder = join(inject("sharedFolder"), name);
  const make = async () => {
    if (existsSync(folder)) return;
    const partial = `${folder}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial);
    await fill(partial);
    renameSync(partial, folder);
  };
  await withLock(`${folder}.lock`, make, { isQuiet: true });
  return folder;
}
