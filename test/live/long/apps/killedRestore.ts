import { expect, vi } from "vitest";
import type { Project } from "../../support/project.ts";

/** Gives `/data` what {@link killWhileUnpacking} needs in a backup: a first file, and a second that takes a while. */
export const fillForKill = "touch /data/a-first; head -c 300000000 /dev/zero > /data/large";

/**
 * Kills `restore --in-place` with SIGKILL while the volume has a part of the backup. A simulated host loses its power.
 *
 * @param hasFirstFile whether the volume has `a-first`, which the caller has removed since the backup.
 */
export async function killWhileUnpacking(
  project: Project,
  args: readonly string[],
  hasFirstFile: () => Promise<unknown>,
): Promise<void> {
  project.hasGroups = true;
  const { child, ended } = project.start("restore", ...args, "--in-place", "--yes");
  project.hasGroups = false;
  await vi.waitFor(hasFirstFile, { timeout: 200_000, interval: 20 });
  if (project.host === undefined) process.kill(-child.pid!, "SIGKILL");
  else await project.host.kill();
  expect((await ended).output).not.toContain("has the data of");
}
