import { existsSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "./eventually.ts";

const root = "/sys/fs/cgroup";

/** Removes a top-level cgroup and all groups below it, in every hierarchy. */
export async function removeCgroups(name: string): Promise<void> {
  if (!existsSync(root)) return;
  const hierarchies = [root, ...readdirSync(root).map((entry) => join(root, entry))];
  // The kernel keeps a group busy for a moment after its last process has exited.
  await eventually(`The removal of the control groups of ${name}`, 10_000, () => {
    try {
      for (const hierarchy of hierarchies) removeCgroup(join(hierarchy, name));
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EBUSY") return undefined;
      throw error;
    }
  });
}

function removeCgroup(folder: string): void {
  if (!existsSync(folder)) return;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(folder, entry.name));
  }
  rmdirSync(folder);
}
