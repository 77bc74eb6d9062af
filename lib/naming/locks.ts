import { createHash } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Labels, projectLabel, stackLabel, stateLabel } from "./labels.ts";

/** The path of a lock file shared by this user's local processes that work on the same state. */
export function lockPath(labels: Labels, name: string): string {
  const owner = [process.getuid?.(), labels[projectLabel], labels[stackLabel], labels[stateLabel]];
  const hash = createHash("sha256").update(JSON.stringify(owner)).digest("hex").slice(0, 16);
  return join(tmpdir(), `serf-${hash}-${name}.lock`);
}
