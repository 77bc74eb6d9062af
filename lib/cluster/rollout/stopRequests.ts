/**
 * Lets a helper script ask the running program before a member is stopped. Only the script knows that the stop really comes,
 * and only the program knows the current `preStopCommand`, and when Pulumi can fail without stranding another member.
 */
import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import type { Labels } from "../../naming/labels.ts";
import { lockPath } from "../../naming/locks.ts";
import { UserError } from "../../system/errors.ts";

export interface StopRequest {
  readonly labels: Labels;
  /** The member that is about to be stopped. */
  readonly name: string;
  /** The member for which Pulumi does that. Default: the same. */
  readonly inTurnOf?: string | undefined;
}

const consent = "stop";

const socketPath = (labels: Labels): string => lockPath(labels, "stops");

/**
 * Returns at once if no rollout is running, as in a destroy.
 *
 * @throws UserError if the member has to stay.
 */
export async function requestStop(request: StopRequest): Promise<void> {
  const socket = connect(socketPath(request.labels));
  try {
    await once(socket, "connect");
  } catch (error) {
    if (["ENOENT", "ECONNREFUSED"].includes((error as NodeJS.ErrnoException).code ?? "")) return;
    throw error;
  }
  socket.write(`${JSON.stringify(request)}\n`);
  if ((await text(socket).catch(() => "")) !== consent)
    throw new UserError(`${request.name} stays, because its preStopCommand has not succeeded.`);
}

/** The program's side. A refusal makes Pulumi stop wherever it is, so the script gets it only from {@link close}. */
export class StopRequests {
  readonly #server = createServer().unref();
  readonly #sockets = new Set<Socket>();

  async listen(labels: Labels, mayStop: (request: StopRequest) => Promise<boolean>): Promise<void> {
    const answer = async (socket: Socket, line: string) => {
      if (await mayStop(JSON.parse(line) as StopRequest)) socket.end(consent);
    };
    this.#server.on("connection", (socket) => {
      this.#sockets.add(socket.unref());
      createInterface({ input: socket })
        .on("error", () => socket.destroy())
        .once("line", (line) => void answer(socket, line));
    });
    // A killed `up` has left it. The backend's lock keeps any other out.
    rmSync(socketPath(labels), { force: true });
    await once(this.#server.listen(socketPath(labels)), "listening");
  }

  refuseWaiting(): void {
    for (const socket of this.#sockets) socket.end();
  }

  close(): void {
    this.refuseWaiting();
    this.#server.close();
  }
}
