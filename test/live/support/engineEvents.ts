import { spawn } from "node:child_process";
import { docker } from "../../support/docker.ts";

/**
 * What happens to a stack's containers during some work, in order.
 *
 * @param actions such as `kill`.
 * @param format that of `docker events`.
 */
export async function eventsDuring(
  stack: string,
  actions: readonly string[],
  format: string,
  work: () => Promise<unknown>,
): Promise<string[]> {
  const args = [
    ...["events", `--since=${Date.now() / 1000}`, `--format={{.TimeNano}} ${format}`],
    ...["--filter=type=container", `--filter=label=serf.stack=${stack}`],
    ...actions.map((action) => `--filter=event=${action}`),
  ];
  // The engine remembers only its last 256 events, and other tests cause many.
  const follower = spawn("docker", args, { stdio: ["ignore", "pipe", "inherit"] });
  let followed = "";
  follower.stdout.on("data", (text: Buffer) => (followed += text.toString()));
  try {
    await work();
    // The follower may not have printed the latest ones yet.
    const latest = await docker([...args, `--until=${Date.now() / 1000}`]);
    const lines = new Set([followed, latest].flatMap((text) => text.split("\n").slice(0, -1)));
    return [...lines].sort().map((line) => line.replace(/^\d+ /, ""));
  } finally {
    follower.kill();
  }
}

/** The numbers of the signals that the engine sends to a stack's containers during some work. */
export function signalsDuring(stack: string, work: () => Promise<unknown>): Promise<string[]> {
  return eventsDuring(stack, ["kill"], "{{.Actor.Attributes.signal}}", work);
}
