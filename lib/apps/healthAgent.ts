/**
 * The health agent lets the balancers and the group proxies know what only Docker would: that an instance fails its health
 * command. Docker runs the command through it. Its source is in `docker/proxy/healthagent`.
 */
import { readFile } from "../cluster/files/volumePaths.ts";
import { putFiles } from "../docker/archive.ts";
import type { Engine } from "../docker/engine.ts";

/** Where the agent is in an instance. */
export const healthAgentPath = "/.serf/health-agent";

/** The input and output `healthcheck` of a container. Durations are in Go's notation. */
export interface DeclaredCheck {
  readonly tests: string[];
  readonly interval: string;
  readonly timeout: string;
  readonly retries: number;
}

/** Seconds that Docker waits longer than the agent, which has to report a timeout too. */
const reportTime = 5;

/** @param timeout in seconds, like `interval`. */
export function checkThroughAgent(
  command: readonly string[],
  { interval, timeout, retries }: Record<"interval" | "timeout" | "retries", number>,
): DeclaredCheck {
  const tests = ["CMD", healthAgentPath, String(retries), `${timeout}s`, ...command];
  return { tests, interval: `${interval}s`, timeout: `${timeout + reportTime}s`, retries };
}

/** @param proxy a group proxy on the same engine, whose image has the agent for that host's architecture. */
export async function installHealthAgent(
  engine: Engine,
  container: string,
  proxy: string,
): Promise<void> {
  const agent = await readFile(engine, proxy, "/usr/local/bin/health-agent");
  if (agent === undefined) {
    throw new Error(
      "A group's proxy is missing or outdated. An `up` without `--target` or `--exclude` replaces it.",
    );
  }
  await putFiles(engine, container, [{ ...agent, path: healthAgentPath }]);
}
