import { clientEnvironment, run } from "../../lib/host/run.ts";

/** Runs the docker client on the engine that the environment selects, and returns its output. */
export function docker(args: readonly string[], timeout?: number, env = process.env) {
  return run("docker", args, { timeout, env: clientEnvironment(env) });
}
