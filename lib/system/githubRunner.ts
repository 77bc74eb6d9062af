/**
 * The kind of machine on which this process is a step of a GitHub job; undefined outside a job.
 * Source: `RUNNER_ENVIRONMENT` in https://docs.github.com/en/actions/reference/workflows-and-actions/variables
 */
export function githubRunner(env: NodeJS.ProcessEnv): "github-hosted" | "self-hosted" | undefined {
  const kind = env["RUNNER_ENVIRONMENT"];
  return kind === "github-hosted" || kind === "self-hosted" ? kind : undefined;
}
