import { readFileSync } from "node:fs";
import { eventually } from "./eventually.ts";
import type { SimulatedHost } from "./host.ts";

/** A program that runs on a simulated host until the host is removed. */
export interface Service {
  readonly command: readonly [string, ...string[]];
  /** The file that gets its output. */
  readonly log: string;
  /** Default: this process's environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** Resolves when the service is ready. */
  readonly answers: () => Promise<unknown>;
}

/**
 * Starts a service and waits until it is ready.
 *
 * @throws Error with the tail of its log if it does not become ready.
 */
export async function startService(
  host: SimulatedHost,
  { command: [file, ...args], log, env, answers }: Service,
): Promise<void> {
  const child = host.spawn(file, args, log, env);
  let reason: unknown;
  const look = () =>
    answers().then(
      () => true,
      (error: unknown) => {
        if (child.exitCode !== null) throw error;
        reason = error;
        return undefined;
      },
    );
  await eventually(`An answer of ${file} on ${host.name}`, 120_000, look).catch(
    (error: unknown) => {
      throw new Error(`${String(error)} ${String(reason)}\n${log} ends with:\n${endOf(log)}`);
    },
  );
}

/** The last lines of a program's log. */
export function endOf(file: string): string {
  return readFileSync(file, "utf8").trim().split("\n").slice(-5).join("\n");
}
