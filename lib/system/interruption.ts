/**
 * Lets the first Ctrl-C of a command finish the members that Pulumi is replacing. Pulumi itself would stop between deleting
 * and creating them. The command and the program share a folder: one asks to stop, and the other lists what is under way.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The variable in which the program finds the folder. Plain Pulumi has none. */
export const interruptionVariable = "SERF_INTERRUPTION";

/** Every other file in the folder is named after a member that is under way. */
const requestFile = ".stop";

const namesIn = (folder: string): string[] =>
  readdirSync(folder).filter((name) => name !== requestFile);

/** For the command. @returns the members that the program finishes before it ends. If there are none, signal Pulumi. */
export function requestInterruption(folder: string): string[] {
  writeFileSync(join(folder, requestFile), "");
  return namesIn(folder);
}

export function isInterruptionRequested(): boolean {
  const folder = process.env[interruptionVariable];
  return folder !== undefined && existsSync(join(folder, requestFile));
}

export function recordUnderWay(members: readonly string[]): void {
  const folder = process.env[interruptionVariable];
  // The folder is gone if the command has ended before Pulumi.
  if (folder === undefined || !existsSync(folder)) return;
  const previous = namesIn(folder);
  for (const name of members) if (!previous.includes(name)) writeFileSync(join(folder, name), "");
  for (const name of previous) if (!members.includes(name)) rmSync(join(folder, name));
}
