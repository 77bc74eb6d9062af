/**
 * Runs work that must not be interrupted halfway. On Ctrl-C Pulumi kills a command without warning, so the command only
 * starts a worker in a separate session. The worker detects that the command is gone, and can still clean up.
 */
import { fork } from "node:child_process";
import { once } from "node:events";

/** Milliseconds between two checks of the parent process. */
const parentInterval = 200;

/** Runs a script as a worker with this process's input and output, and returns its exit code. */
export async function runWorker(script: string): Promise<number> {
  const worker = fork(script, [], {
    detached: true,
    execArgv: ["--import", new URL("../host/compileCache.mjs", import.meta.url).href],
    stdio: ["inherit", "inherit", "inherit", "ipc"],
  });
  // The official command plugin kills only the shell that has started this process.
  const shell = process.ppid;
  setInterval(() => {
    if (process.ppid !== shell && worker.connected) worker.disconnect();
  }, parentInterval).unref();
  const [code] = (await once(worker, "exit")) as [number | null];
  return code ?? 1;
}

/** In a worker: a signal that aborts when its command has been killed, or when the worker is asked to stop. */
export function interruption(): AbortSignal {
  const controller = new AbortController();
  const interrupt = () => controller.abort();
  for (const event of ["disconnect", "SIGINT", "SIGTERM", "SIGHUP"]) process.on(event, interrupt);
  if (process.send !== undefined && !process.connected) interrupt();
  process.channel?.unref();
  // Pulumi may be gone as well, which closes the output.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  return controller.signal;
}
