import { spawn } from "node:child_process";
import { constants } from "node:os";

/** The signals that ask a command to end. */
export const stopSignals = /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]);

/** Milliseconds within which further signals are duplicates: a signal to a process group is also forwarded by each parent. */
const duplicateSignalWindow = 1000;

/**
 * Runs a program in the user's terminal and forwards signals without duplicates: on a second signal Pulumi exits at
 * once and loses track of the resources that it was creating.
 *
 * @param {string} file
 * @param {readonly string[]} args
 * @param {import("node:child_process").SpawnOptions & {
 *   started?: (child: import("node:child_process").ChildProcess) => void,
 *   signalled?: (signal: NodeJS.Signals) => boolean | void,
 * }} [options] `started` receives the child, to read its piped `stdio`. `signalled` is called when the child is asked to
 *   end, and returns true to keep the signal from it. A `detached` child gets only forwarded signals, and each as SIGINT.
 * @returns {Promise<number>} its exit code; 128 plus the signal's number if a signal terminated it.
 */
export function foreground(file, args, { started, signalled, ...options } = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, { stdio: "inherit", ...options });
    started?.(child);
    let lastSignalTime = -Infinity;
    /** @param {NodeJS.Signals} signal */
    const forward = (signal) => {
      // Somebody who closes the terminal does not ask for a faster end.
      const window = signal === "SIGHUP" ? Infinity : duplicateSignalWindow;
      if (performance.now() - lastSignalTime < window) return;
      lastSignalTime = performance.now();
      if (signalled?.(signal) !== true) child.kill(options.detached ? "SIGINT" : signal);
    };
    for (const signal of stopSignals) process.on(signal, forward);
    const removeListeners = () => stopSignals.forEach((signal) => process.off(signal, forward));
    child.once("error", removeListeners).once("error", reject);
    child.once("exit", removeListeners).once("exit", (code, signal) => {
      const result = code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
      // Piped output may still be unread, but an orphaned descendant may keep the pipe open forever.
      child.once("close", () => resolve(result));
      setTimeout(() => resolve(result), 1000).unref();
    });
  });
}

/** Under npm, treats the end of the parent as SIGHUP. npm does not forward that signal, and a shell in between forwards none. */
export function hangUpWithNpm() {
  if (process.env["npm_lifecycle_event"] === undefined) return;
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGHUP");
  }, 200).unref();
}
