/** Local sockets in memory, since real ones do not follow the fake clock. */
import { EventEmitter } from "node:events";
import { duplexPair } from "node:stream";

let listening: Server | undefined;

class Server extends EventEmitter {
  unref(): this {
    return this;
  }

  listen(): this {
    setListening(this);
    process.nextTick(() => this.emit("listening"));
    return this;
  }

  close(): void {
    if (listening === this) setListening(undefined);
  }
}

export function setListening(server: Server | undefined): void {
  listening = server;
}

export const createServer = () => new Server();

export function connect() {
  const [client, accepted] = duplexPair();
  listening?.emit("connection", Object.assign(accepted, { unref: () => accepted }));
  const missing = Object.assign(new Error("no such socket"), { code: "ENOENT" });
  process.nextTick(() => (listening ? client.emit("connect") : client.emit("error", missing)));
  return client;
}
