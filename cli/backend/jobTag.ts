/**
 * A lock in a shared backend does not say whether its process is alive, and a runner may be gone. So a GitHub job tags the
 * stack with its Pulumi process before that takes the lock. The jobs of a concurrency group run one at a time, so the next
 * one knows that this process has ended, and can tell its lock from anybody else's.
 */
import { hostname } from "node:os";
import { runPulumi } from "./runPulumi.ts";

const jobTag = "serf:job";

/** Undefined outside a job that has the stack to itself. */
export function concurrencyGroup(env: NodeJS.ProcessEnv): string | undefined {
  const { GITHUB_REPOSITORY: repository = "", SERF_CONCURRENCY_GROUP: group } = env;
  return group ? `${repository}/${group}` : undefined;
}

/** The arguments of `sh` that tag the stack and then become Pulumi, which keeps the shell's pid. */
export function taggingArguments(
  stack: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): string[] {
  const job = [concurrencyGroup(env), env["GITHUB_RUN_ID"], hostname()].join(" ");
  const script = `pulumi stack tag set ${jobTag} "$1 $$" --stack "$2" && shift 2 && exec pulumi "$@"`;
  return ["-c", script, "sh", job, stack, ...args];
}

/** A process of Pulumi, and the job that has started it. */
export interface PulumiProcess {
  readonly host: string;
  readonly pid: number;
  /** The ID of the workflow's run. Default: no job has started it. */
  readonly runId?: string | undefined;
}

/** The process of an earlier job of this job's concurrency group; undefined if the tag names none. */
export async function readJobTag(
  stack: string,
  env: NodeJS.ProcessEnv,
): Promise<PulumiProcess | undefined> {
  const list = await runPulumi(["stack", "tag", "ls", "--json", "--stack", stack], env);
  const value = (JSON.parse(list) as Record<string, string> | null)?.[jobTag] ?? "";
  const [group, runId, host = "", pid] = value.split(" ");
  return group === concurrencyGroup(env) ? { runId, host, pid: Number(pid) } : undefined;
}
