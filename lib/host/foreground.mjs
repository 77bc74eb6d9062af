import { spawn } from "node:child_process";
import { constants } from "node:os";

/**
 * Milliseconds within which further signals count as duplicates. When a whole process group is signalled, each parent
 * also forwards the signal, and cli/setup/run.mjs sends another when npm's shell exits.
 */
const duplicateSignalWindow = 2000;

/**
 * Runs a program in the user's terminal and forwards signals without duplicates: on a second signal Pulumi exits at
 * once and loses track of the resources that it was creating.
 *
 * @param {string} file
 * @param {readonly string[]} args
 * @param {import("node:child_process").SpawnOptions & {
 *   started?: (child: import("node:child_process").ChildProcess) => void,
 *   signalled?: () => boolean | void,
 *   isApart?: boolean,
 * }} [options] `started` receives the child, to read its piped `stdio`. `signalled` is called when the child is asked to
 *   end, and returns true to keep the signal from it. With `isApart` a child that does not read from a terminal gets a
 *   process group of its own, so that only forwarded signals reach it.
 * @returns {Promise<number>} its exit code; 128 plus the signal's number if a signal terminated it.
 */
export function foreground(file, args, { started, signalled, isApart = false, ...options } = {}) {
  return new Promise((resolve, reject) => {
    const hasTerminal = process.stdin.isTTY;
    const detached = isApart && (!hasTerminal || options.stdio?.[0] === "ignore");
    const child = spawn(file, args, { stdio: "inherit", detached, ...options });
    started?.(child);
    let lastSignalTime = -Infinity;
    /** @param {NodeJS.Signals} signal */
    const forward = (signal) => {
      const now = performance.now();
      // No parent forwards a terminal's Ctrl-C, so each one is the user's.
      const isTyped = signal === "SIGINT" && hasTerminal;
      if (!isTyped && now - lastSignalTime < duplicateSignalWindow) return;
      lastSignalTime = now;
      if (signalled?.() === true) return;
      // On Ctrl-C a terminal signals the child as well.
      if (!isTyped || detached) child.kill(signal);
    };
    const signals = /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"]);
    for (const signal of signals) process.on(signal, forward);
    const removeListeners = () => signals.forEach((signal) => process.off(signal, forward));
    child.once("error", removeListeners).once("error", reject);
    child.once("exit", removeListeners).once("exit", (code, signal) => {
      const result = code ?? 128 + (signal === null ? 0 : constants.signals[signal]);
      // Piped output may still be unread, but an orphaned descendant may keep the pipe open forever.
      child.once("close", () => resolve(result));
      setTimeout(() => resolve(result), 1000).unref();
    });
  });
}
