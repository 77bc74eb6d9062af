import { Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { Relay } from "../../../../../lib/cluster/results/relay.ts";

test("a request to a container that has gone since the last one fails, and does not end the program", async () => {
  const stream = new Duplex({
    read: () => undefined,
    write: (_chunk, _encoding, done) => done(new Error("EPIPE")),
  });
  const relay = new Relay(stream);
  stream.push(null);
  await setImmediate();
  await expect(relay.ask({}, [])).rejects.toThrow("has stopped answering");
  // An error without a listener would now be uncaught, which fails the run.
  await setImmediate();
});
