import { existsSync, readFileSync } from "node:fs";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { run } from "../../../../lib/system/run.ts";
import { startEngine } from "../../../../cli/setup/parts/engine.ts";
import { allProcesses, endAll, processOf } from "../../support/hosts/processes.ts";

const pidFile = "/var/run/docker.pid";

/** Why the tests cannot restart this machine's engine; undefined if nothing is known to prevent it. */
export function whyRestartUnavailable(): string | undefined {
  const isRunning = existsSync(pidFile) && existsSync(`/proc/${enginePid()}`);
  return isRunning ? undefined : `The file ${pidFile} does not name a running engine.`;
}

/** This machine's engine, which can be stopped and started again with the same command. */
export class EngineProcess {
  readonly #command = readFileSync(`/proc/${enginePid()}/cmdline`, "utf8").split("\0").slice(0, -1);

  /** Restarts it as an administrator does: the engine stops its containers first. */
  async restart(): Promise<void> {
    const pid = enginePid();
    if (existsSync("/run/systemd/system")) {
      await run("systemctl", ["restart", "docker"], { timeout: 120_000 });
    } else {
      await endAll([processOf(pid)], "SIGTERM");
      await this.start();
    }
    if (enginePid() === pid) throw new Error(`The engine is still the process ${pid}.`);
  }

  /**
   * Kills everything at once, as in a power failure: the engine, its child processes, the containers' processes and the
   * programs of the engine that supervise them.
   */
  async kill(pids: readonly number[]): Promise<void> {
    const engine = enginePid();
    const table = await allProcesses();
    const children = table.filter(({ parent }) => parent === engine);
    const holders = table.filter(({ pid }) => pids.includes(pid)).map(({ parent }) => parent);
    const shims = table.filter(
      ({ pid, program }) => holders.includes(pid) && program.startsWith("containerd-shim"),
    );
    const all = [...children, ...shims].map(({ pid }) => pid);
    await endAll([engine, ...all, ...pids].map(processOf));
  }

  /** Starts it, unless it is running. */
  async start(): Promise<void> {
    await startEngine(clientEngine(), this.#command);
  }
}

function enginePid(): number {
  return Number(readFileSync(pidFile, "utf8"));
}
