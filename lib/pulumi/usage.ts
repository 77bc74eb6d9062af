/** The three ways to use this code: a clone, a project that `init` has written, and `SerfCluster` in another program. */
import { existsSync } from "node:fs";
import { isInstalled } from "./packageFolder.ts";

/** The program of a project that `init` has written. It only loads this package's program. */
export const entryFile = "Pulumi.serf.mjs";

/** Whether the Pulumi project is another program, in which a cluster has arguments instead of a stack's configuration. */
export function isInOtherProgram(): boolean {
  return isInstalled && !existsSync(entryFile);
}
