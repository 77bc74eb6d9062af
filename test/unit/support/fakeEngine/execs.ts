/** The commands that run in fake containers. */
import { Duplex, PassThrough, Transform } from "node:stream";
import type { EngineStream } from "../../../../lib/docker/connection.ts";
import type { FakeContainer } from "../fakeEngine.ts";

interface Exec {
  readonly container: FakeContainer;
  readonly command: readonly string[];
  exitCode?: number;
}

export class Execs {
  /** The index is the ID. */
  readonly #all: Exec[] = [];

  create(container: FakeContainer, command: readonly string[]): { Id: string } {
    return { Id: String(this.#all.push({ container, command }) - 1) };
  }

  /** Returns the command's output. */
  run(id: string): Buffer {
    const exec = this.#all[Number(id)]!;
    try {
      if (exec.container.run === undefined) throw new Error("no answer");
      const output = exec.container.run(exec.command);
      exec.exitCode = 0;
      return frame(1, Buffer.from(output));
    } catch (error) {
      exec.exitCode = 1;
      return frame(2, Buffer.from((error as Error).message));
    }
  }

  inspect(id: string): { ExitCode: number | undefined } {
    return { ExitCode: this.#all[Number(id)]!.exitCode };
  }

  attach(id: string): EngineStream {
    const { container, command } = this.#all[Number(id)]!;
    const input = new PassThrough();
    const output = new Transform({
      transform: (chunk: Buffer, _, done) => done(null, frame(1, chunk)),
    });
    // Either side may close the connection at any time.
    const sideOf = (readable: Duplex, writable: Duplex) =>
      Duplex.from({ readable, writable }).on("error", () => undefined);
    // A leaveCommand has its input only to learn when to stop.
    if (command[1] === "exec")
      return Object.assign(sideOf(new PassThrough().end(this.run(id)), input), {
        unref: () => undefined,
      });
    const stdio = sideOf(input, output);
    if (container.serve === undefined) stdio.end();
    else container.serve(command, stdio);
    return Object.assign(sideOf(output, input), { unref: () => undefined });
  }
}

/** A chunk of a program's output as the engine sends it: on stream 1, or on stream 2 for errors. */
export function frame(stream: 1 | 2, content: Buffer): Buffer {
  const head = Buffer.alloc(8);
  head[0] = stream;
  head.writeUInt32BE(content.length, 4);
  return Buffer.concat([head, content]);
}
