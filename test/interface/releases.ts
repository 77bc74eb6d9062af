/** The last release, and the recording of its public interface. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { run } from "../../lib/system/run.ts";
import { extractInterface } from "./extract.ts";

/** The commit of the last release, which is the only one whose interface is promised. */
const release = "4dc0e040";

const root = resolve(import.meta.dirname, "../..");

export const recordingFile = join(import.meta.dirname, "released", `${release}.txt`);

export const programFile = join(import.meta.dirname, "released", `${release}.index.ts`);

/** The release's `index.ts`, with imports that lead from {@link programFile} to today's components. */
export async function extractProgram(): Promise<string> {
  const source = await run("git", ["-C", root, "show", `${release}:index.ts`]);
  return source.replaceAll('from "./', 'from "../../../');
}

export function readRecording(): string[] {
  return readFileSync(recordingFile, "utf8").trimEnd().split(/\r?\n/);
}

/**
 * Extracts the interface from the release's own code.
 *
 * @throws CommandError if the repository's history lacks the commit, as in a shallow clone.
 */
export async function extractRelease(): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), "serf-release-"));
  try {
    const archive = join(folder, "release.tar");
    await run("git", ["-C", root, "archive", `--output=${archive}`, release]);
    await run("tar", ["-xf", archive, "-C", folder]);
    symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
    return await extractInterface(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
