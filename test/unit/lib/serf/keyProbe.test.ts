// test/live/long/peers/keys.test.ts has the answers of real agents.
import { expect, test } from "vitest";
import { probeKey } from "../../../../lib/serf/keyProbe.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { encryptedMessage } from "../../support/machines/cluster.ts";

const key = newKey();
const message = encryptedMessage(key);

function probe(...parts: Buffer[]) {
  const engine = new FakeEngine();
  engine.addContainer("seed").serve = (_, stdio) => {
    for (const part of [Buffer.from("tunnel: connected\n"), ...parts]) stdio.write(part);
    stdio.end();
  };
  return probeKey(engine, "seed", "192.0.2.1:25000");
}

test("an answer proves only the key that has encrypted it", async () => {
  const usesKey = await probe(message.subarray(0, 3), message.subarray(3));
  expect([key, newKey(), "", "no key"].map(usesKey!)).toEqual([true, false, false, false]);
});

test.each([
  ["nothing", Buffer.of()],
  ["a part", message.subarray(0, -1)],
  ["another protocol", Buffer.from("HTTP/1.1 400 Bad Request\r\n".repeat(500))],
])("%s is no agent's answer", async (_, answer) => {
  expect(await probe(answer)).toBeUndefined();
});

test("an engine that is down says nothing about the agent", async () => {
  const engine = Object.assign(new FakeEngine(), { isDown: true });
  await expect(probeKey(engine, "seed", "192.0.2.1:25000")).rejects.toThrow("connection refused");
});
