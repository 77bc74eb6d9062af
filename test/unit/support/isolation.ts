/** Keeps a mistake in a unit test from reaching a real Docker engine, even if the test has changed `DOCKER_HOST`. */
import { existsSync } from "node:fs";
import { Socket } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

/** Replaces the programs that could reach an engine. */
export function replaceClients(): void {
  process.env["PATH"] = [join(import.meta.dirname, "bin"), process.env["PATH"]].join(delimiter);
}

interface Target {
  readonly path?: string | null;
  readonly host?: string;
}

/**
 * Lets this process connect only to loopback, and to sockets in the temporary folder.
 *
 * @returns a function that ends the restriction.
 */
export function restrictConnections(): () => void {
  const original = Object.getOwnPropertyDescriptor(Socket.prototype, "connect")!;
  const connect = original.value as (...args: unknown[]) => Socket;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
    // `net.connect`, which HTTP uses too, passes its options in a list.
    const { path, host = "localhost" } = args.flat()[0] as Target;
    const isAllowed = path
      ? path.startsWith(tmpdir()) || !existsSync(path)
      : /^(localhost|::1|127\.[\d.]+)$/.test(host);
    if (isAllowed) return connect.apply(this, args);
    return this.destroy(new Error(`A unit test cannot connect to ${path ?? host}.`));
  };
  return () => Object.defineProperty(Socket.prototype, "connect", original);
}
