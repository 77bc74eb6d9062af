import { spawn } from "node:child_process";
import { docker } from "../../support/docker.ts";

/**
 * What happens to a stack's containers during some work, in order.
 *
 * @param actions such as `kill`.
 * @param format that of `docker events`.
 * @param hosts the addresses of Docker engines on this machine's clock. Default: the client's engine.
 */
export async function eventsDuring(
  stack: string,
  actions: readonly string[],
  format: string,
  work: () => Promise<unknown>,
  hosts?: readonly string[],
): Promise<string[]> {
  const args = [
    ...["events", `--since=${Date.now() / 1000}`, `--format={{.TimeNano}} ${format}`],
    ...["--filter=type=container", `--filter=label=serf.stack=${stack}`],
    ...actions.map((action) => `--filter=event=${action}`),
  ];
  // The engine remembers only its last 256 events, and other tests cause many.
  const followers = (hosts?.map((host) => [`--host=${host}`, ...args]) ?? [args]).map((args) => {
    const follower = {
      args,
      text: "",
      child: spawn("docker", args, { stdio: ["ignore", "pipe", "inherit"] }),
    };
    follower.child.stdout.on("data", (text: Buffer) => (follower.text += text.toString()));
    return follower;
  });
  try {
    await work();
    // The followers may not have printed the latest ones yet.
    const latest = await Promise.all(
      followers.map(({ args }) => docker([...args, `--until=${Date.now() / 1000}`])),
    );
    const texts = [...followers.map(({ text }) => text), ...latest];
    const lines = new Set(texts.flatMap((text) => text.split("\n").slice(0, -1)));
    return [...lines].sort().map((line) => line.replace(/^\d+ /, ""));
  } finally {
    for (const { child } of followers) child.kill();
  }
}

/** The numbers of the signals that the engine sends to a stack's containers during some work. */
export function signalsDuring(stack: string, work: () => Promise<unknown>): Promise<string[]> {
  return eventsDuring(stack, ["kill"], "{{.Actor.Attributes.signal}}", work);
}
