/**
 * Pauses a container's processes with `docker/attributes/pause.go`.
 *
 * `docker pause` also freezes an `exec` that is just starting, such as a health check. The engine then waits for that
 * process for ever, and can neither inspect nor resume the container.
 */
import { on } from "node:events";
import { addAbortSignal } from "node:stream";
import { type Engine, type Engines, listOnEach } from "../../../docker/engine.ts";
import { frameReader } from "../../../docker/frames.ts";
import { findContainers } from "../../../docker/inventory.ts";
import { startContainer } from "../../../docker/requests.ts";
import { createTemporary, removeTemporary } from "../../../docker/temporary.ts";
import { pausesLabel } from "../../../naming/labels.ts";
import type { Claim } from "../claim.ts";
import { helperSpec } from "./transfer.ts";

/** Resumes the processes, and returns whether they were paused until then. */
export type Resume = () => Promise<boolean>;

/** Milliseconds. The program ends the pause if it gets no input for a minute. */
const [heartbeatInterval, answerTimeout] = [5000, 60_000];

/** @param signal ends the pause, and every wait for the program. */
export async function pauseProcesses(
  engine: Engine,
  claim: Claim,
  image: string,
  container: string,
  signal?: AbortSignal,
): Promise<Resume> {
  const spec = helperSpec(claim, {
    Image: image,
    Cmd: ["pause", container],
    Labels: { [pausesLabel]: container },
    // The input ends with the connection, so also when this process is killed.
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      PidMode: `container:${container}`,
      CapDrop: ["ALL"],
      CapAdd: ["SYS_PTRACE"],
      // Docker's profile may trace only itself, but a writer can have any. Hosts without AppArmor ignore this.
      SecurityOpt: ["apparmor=unconfined"],
    },
  });
  const helper = await createTemporary(engine, spec);
  let program: Awaited<ReturnType<typeof attach>> | undefined;
  const end = () => {
    program?.close();
    return removeTemporary(engine, "container", helper);
  };
  try {
    const { nextLine, write } = (program = await attach(engine, helper, signal));
    await startContainer(engine, helper);
    const answer = await nextLine();
    if (answer !== "paused") throw new Error(answer || "the program that pauses it has ended");
    return async () => {
      write("\n");
      return (await nextLine().finally(end)) === "resumed";
    };
  } catch (error) {
    await end();
    throw error;
  }
}

/** The IDs of the containers that backups are pausing. Docker lists them as running, and an `exec` in them would hang. */
export async function findPaused(engines: Engines): Promise<string[]> {
  const helpers = await listOnEach(engines, (engine) =>
    findContainers(engine, { label: [pausesLabel] }, false),
  );
  return helpers.map(({ labels }) => labels[pausesLabel]!);
}

async function attach(engine: Engine, helper: string, signal: AbortSignal | undefined) {
  const path = `/containers/${helper}/attach?stream=1&stdin=1&stdout=1`;
  const socket = await engine.client.upgrade({ method: "POST", path });
  // A connection that has failed has no more lines.
  socket.on("error", () => undefined);
  const chunks = on(socket, "data", { close: ["end", "close"] });
  if (signal) addAbortSignal(signal, socket);
  const readFrames = frameReader();
  const heartbeat = setInterval(() => socket.write("."), heartbeatInterval);
  const close = () => {
    clearInterval(heartbeat);
    socket.destroy();
  };
  /** Empty if none comes. */
  const nextLine = async () => {
    const timer = setTimeout(close, answerTimeout);
    let line = "";
    while (!line.endsWith("\n")) {
      const next = await chunks.next().catch(() => undefined);
      if (next === undefined || next.done) break;
      line += readFrames((next.value as [Buffer])[0]).stdout.toString();
    }
    clearTimeout(timer);
    return line.trim();
  };
  return { nextLine, close, write: (text: string) => void socket.write(text) };
}
