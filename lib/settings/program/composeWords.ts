/** What to write in an app or a workload instead of a key of Docker Compose, as the end of a sentence. */
export const composeAdvice: ReadonlyMap<string, string> = new Map([
  ["configs", "use `files`"],
  ["cpus", "use `limits.cpus`"],
  ["depends_on", "use `after`"],
  ["deploy", "use `limits`, and the group's `count`"],
  ["env_file", "use `envFile`"],
  ["expose", "use `port`"],
  ["healthcheck", "use `check` for a path, or `checkCommand` for a command"],
  ["mem_limit", "use `limits.memory`"],
  ["restart", "remove it; containers always restart"],
  ["scale", "use the group's `count`"],
  ["stop_grace_period", "use `stopTimeout`"],
]);
