import { clientEnvironment, run } from "../../lib/system/run.ts";

/** Runs the docker client on the engine that the environment selects, and returns its output. */
export function docker(args: readonly string[], timeout?: number, env = process.env) {
  // A busy engine takes long to start or remove a container. An `exec` is often a probe, which a poll repeats.
  const usualTimeout = args[0] === "exec" ? 10_000 : 60_000;
  return run("docker", args, { timeout: timeout ?? usualTimeout, env: clientEnvironment(env) });
}
