import { spawn } from "node:child_process";
import { constants } from "node:os";

/**
 * Milliseconds in which further signals are taken for the same request. When a whole process group is signalled, each
 * parent passes the signal on as well, and cli/setup/run.mjs sends another one when npm's shell has ended.
 */
const sameRequest = 2000;

/**
 * Runs a program in the user's terminal and forwards signals to it, each request once: at a second one Pulumi ends at
 * once and loses track of the resources that it was creating.
 *
 * @param {string} file
 * @param {readonly string[]} args
 * @param {import("node:child_process").SpawnOptions & {
 *   started?: (child: import("node:child_process").ChildProcess) => void,
 *   isApart?: boolean,
 * }} [options] `started` gets the process, to read what `stdio` pipes. With `isApart` a program without a terminal has a
 *   process group of its own, so that only forwarded signals reach it.
 * @returns {Promise<number>} its exit code; 128 plus the signal's number if a signal ended it.
 */
export function foreground(file, args, { started, isApart = false, ...options } = {}) {
  return new Promise((resolve, reject) => {
    const hasTerminal = process.stdin.isTTY;
    // On Windows it would get a console window of its own.
    const detached = isApart && !hasTerminal && process.platform !== "win32";
    const child = spawn(file, args, { stdio: "inherit", detached, ...options });
    started?.(child);
    let requested = -Infinity;
    /** @param {NodeJS.Signals} signal */
    const forward = (signal) => {
      const now = performance.now();
      if (now - requested < sameRequest) return;
      requested = now;
      // On Ctrl-C a terminal signals the child as well.
      if (signal !== "SIGINT" || !hasTerminal) child.kill(signal);
    };
    const signals = /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]);
    for (const signal of signals) process.on(signal, forward);
    const settle = () => signals.forEach((signal) => process.off(signal, forward));
    child.once("error", settle).once("error", reject);
    child.once("exit", settle).once("exit", (code, signal) => {
      const result = code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
      // What is piped may not have been read yet; what the program has left behind may hold the pipe open for ever.
      child.once("close", () => resolve(result));
      setTimeout(() => resolve(result), 1000).unref();
    });
  });
}
