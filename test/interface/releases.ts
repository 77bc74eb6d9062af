/** The released versions, and the recordings of their public interfaces. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "../../lib/system/run.ts";
import { extractInterface } from "./extract.ts";

export const releases = [
  "18215ca",
  "8a5b90c",
  "bf534496",
  "bf418d41",
  "9ef7bd76",
  "4d5701c6",
  "96692624",
  "9d8cba97",
];

const root = resolve(import.meta.dirname, "../..");

export function recordingFile(commit: string): string {
  return join(import.meta.dirname, "released", `${commit}.txt`);
}

/** The releases whose `index.ts` must keep working. */
export const releasesWithProgram = releases.slice(releases.indexOf("9ef7bd76"));

export function programFile(commit: string): string {
  return join(import.meta.dirname, "released", `${commit}.index.ts`);
}

/** A release's `index.ts`, with imports that lead from {@link programFile} to today's components. */
export async function extractProgram(commit: string): Promise<string> {
  const source = await run("git", ["-C", root, "show", `${commit}:index.ts`]);
  return source.replaceAll('from "./', 'from "../../../');
}

export function readRecording(commit: string): string[] {
  return readFileSync(recordingFile(commit), "utf8").trimEnd().split(/\r?\n/);
}

/**
 * Extracts the interface from a release's own code.
 *
 * @throws CommandError if the repository's history lacks the commit, as in a shallow clone.
 */
export async function extractRelease(commit: string): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), "serf-release-"));
  try {
    const archive = join(folder, "release.tar");
    await run("git", ["-C", root, "archive", `--output=${archive}`, commit]);
    await run("tar", ["-xf", archive, "-C", folder]);
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    return await extractInterface(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
