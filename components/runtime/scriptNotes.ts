/**
 * Shows what helper scripts have written to standard error. The command plugin logs those lines as a status, which Pulumi
 * overwrites in a terminal and leaves out of its summary.
 */
import type { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import type { StateResource } from "../../lib/cluster/state/resources.ts";
import { commandType, type Outputs } from "../../lib/naming/resourceTypes.ts";
import { withoutWaits } from "../../lib/output/waits.ts";

/** The outputs of the commands before this `up`, by the names of their resources. */
const previousRuns = new Map<string, Outputs>();

export function rememberRuns(resources: readonly StateResource[]): void {
  for (const { type, name, outputs, identity } of resources) {
    if (type === commandType && identity !== undefined) previousRuns.set(name, outputs);
  }
}

/** The standard input of a command before this `up`; undefined for a new one. */
export function previousInputOf(name: string): unknown {
  return previousRuns.get(name)?.["stdin"];
}

/** Shows a line as those of a running helper script are: in a log and beside the stack, but not in the summary. */
export function showStatus(line: string): void {
  void pulumi.log.info(line, undefined, undefined, true);
}

/** Logs a command's notes, unless it is unchanged: it then still has those of an earlier `up`. */
export function showNotes(name: string, command: local.Command): void {
  if (pulumi.runtime.isDryRun()) return;
  const previous = previousRuns.get(name);
  const { stderr, create, stdin, environment, triggers } = command;
  pulumi.output({ stderr, create, stdin, environment, triggers }).apply((run) => {
    const keys = ["stderr", "create", "stdin", "environment", "triggers"] as const;
    const hasRun = keys.some((key) => !isDeepStrictEqual(run[key], previous?.[key]));
    // A command that has not run has none.
    const notes = run.stderr ? withoutWaits(run.stderr) : "";
    if (notes !== "" && hasRun) void pulumi.log.info(notes, command);
  });
}
