/** What happens when the program ends. The program may be a user's, whose end must stay as it is. */
import * as pulumi from "@pulumi/pulumi";
import { writeSync } from "node:fs";
import { isPulumiProgram } from "../../lib/pulumi/packageFolder.ts";
import { readResources } from "./identity.ts";
import { runError } from "./inputError.ts";

/**
 * Runs `work` when Pulumi has finished all resources of the program, right before it deletes those that are gone. An inline
 * program or a plugin does not learn of that moment, and runs `work` at once.
 *
 * @param work can ask whether all of those resources have succeeded.
 */
export async function afterAllResources(
  work: (hasSucceeded: () => Promise<boolean>) => Promise<void>,
): Promise<void> {
  if (!isPulumiProgram()) {
    await work(() => Promise.resolve(true));
    return;
  }
  // The SDK waits for what such a listener starts, and reports a rejection as the program's failure.
  process.once("beforeExit", (code) => {
    const hasSucceeded = async () =>
      code === 0 && !pulumi.log.hasErrors() && (await isPulumiAnswering());
    void work(hasSucceeded).catch((error: unknown) => {
      throw runError((error as Error).message);
    });
  });
}

/** The SDK treats a failed resource as no error of the program. Pulumi just stops answering then. */
async function isPulumiAnswering(): Promise<boolean> {
  if (!pulumi.runtime.hasMonitor()) return false;
  const [{ status }] = await Promise.allSettled([readResources()]);
  return status === "fulfilled";
}

const lastWords = new Set<() => string | undefined>();

/**
 * On Ctrl-C, and when a resource fails, Pulumi answers no more and sends the program SIGINT. It still shows the program's
 * standard error among its diagnostics.
 *
 * @param describe returns the warning to show then, if there is one.
 * @returns a function that cancels this.
 */
export function warnIfEndedEarly(describe: () => string | undefined): () => void {
  if (lastWords.size === 0) process.prependListener("SIGINT", onSignal).on("exit", sayLastWords);
  lastWords.add(describe);
  return () => {
    lastWords.delete(describe);
    if (lastWords.size === 0) stopListening();
  };
}

function stopListening(): void {
  process.off("SIGINT", onSignal).off("exit", sayLastWords);
}

function sayLastWords(): void {
  for (const warning of [...lastWords].map((describe) => describe()))
    if (warning !== undefined) writeSync(process.stderr.fd, `warning: ${warning}\n`);
  lastWords.clear();
  // Not before: a second signal may be on its way.
  stopListening();
}

function onSignal(): void {
  sayLastWords();
  // A listener turns off the signal's default, which is to end the process.
  if (process.listenerCount("SIGINT") === 0) process.kill(process.pid, "SIGINT");
}
