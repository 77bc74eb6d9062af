/** The results of a suite's shards, which are kept for each commit until `--merge-reports` reads them. */
import { existsSync, readdirSync } from "node:fs";
import { UserError } from "../../lib/system/errors.ts";
import { run } from "../../lib/system/run.ts";

/** Undefined if the files are not exactly those of a commit. */
export async function shardFolder(suite: string): Promise<string | undefined> {
  const git = (...args: string[]) => run("git", args, { timeout: 60_000 }).catch(() => undefined);
  const [commit, changes] = [await git("rev-parse", "HEAD"), await git("status", "--porcelain")];
  if (commit === undefined || changes !== "") return undefined;
  return `node_modules/.cache/test-shards/${commit.trim()}/${suite}`;
}

/** vitest would refuse a bad value with a stack trace, and only after the tools are set up. */
export function requireValidShard(shard: unknown): void {
  const [, index = 0, count = 0] =
    /^([1-9]\d*)\/([1-9]\d*)$/.exec(String(shard))?.map(Number) ?? [];
  if (index === 0 || index > count) {
    throw new UserError(
      `--shard must be a shard's number and the number of shards, such as 1/2 or 2/2, but is ${JSON.stringify(shard)}.`,
    );
  }
}

/** @param shard as in `--shard`, for example `1/2`. */
export function reportName(shard: string): string {
  return `${shard.replace("/", "-of-")}.json`;
}

/** @throws UserError unless the folder has the results of all shards of one division of the suite, and no others. */
export function requireAllShards(folder: string): void {
  const reports = existsSync(folder) ? readdirSync(folder) : [];
  const counts = new Set(reports.flatMap((name) => /-of-(\d+)\.json$/.exec(name)?.[1] ?? []));
  const [count] = counts;
  if (count === undefined) {
    throw new UserError("No shard has run on this commit. Run the suite with --shard first.");
  }
  if (counts.size > 1) {
    throw new UserError(
      `${folder} has results of ${[...counts].join(" and of ")} shards. Delete those that you do not want to merge.`,
    );
  }
  const shards = Array.from({ length: Number(count) }, (_, index) => `${index + 1}/${count}`);
  const missing = shards.filter((shard) => !reports.includes(reportName(shard)));
  if (missing.length > 0) {
    throw new UserError(`These shards have not run on this commit: ${missing.join(", ")}.`);
  }
}
