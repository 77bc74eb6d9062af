import { expect, onTestFinished, test, vi } from "vitest";
import { connectToHostAgent } from "../../../../lib/serf/open.ts";
import { SerfRpc } from "../../../../lib/serf/rpc.ts";
import { SeedObserver } from "../../../bench/measure/seedObserver.ts";
import { FakeAgent } from "../../support/fakeAgent.ts";

async function observeSeed() {
  const seed = await FakeAgent.start();
  onTestFinished(() => seed.stop());
  const open = vi.fn(() => SerfRpc.open(connectToHostAgent(seed.port), { name: "seed" }));
  const setStatuses = (...statuses: string[]) => {
    const Members = statuses.map((Status, index) => ({
      Name: `member-${index}`,
      Addr: Uint8Array.of(10, 0, 0, index),
      Status,
      Tags: {},
    }));
    seed.on["members-filtered"] = ({ answer }) => answer("", { Members });
  };
  return { seed, open, setStatuses, observer: new SeedObserver(open) };
}

test("counts the alive members over one connection, and closes it", async () => {
  const { seed, open, setStatuses, observer } = await observeSeed();
  await observer.connect();
  expect(seed.commands).toEqual(["handshake"]);
  setStatuses("alive", "failed", "left");
  expect(await observer.countAlive()).toBe(1);
  setStatuses("alive", "alive", "alive");
  expect(await observer.countAlive()).toBe(3);
  expect(open).toHaveBeenCalledOnce();
  await observer.close();
  await expect.poll(() => seed.connections).toBe(0);
});

test("counts zero until the seed has started", async () => {
  const { open, setStatuses, observer } = await observeSeed();
  setStatuses("alive");
  open.mockRejectedValueOnce(new Error("connection refused"));
  expect(await observer.countAlive()).toBe(0);
  expect(await observer.countAlive()).toBe(1);
});

test("reconnects after the seed closes the connection", async () => {
  const { seed, setStatuses, observer } = await observeSeed();
  seed.on["members-filtered"] = () => seed.disconnect();
  expect(await observer.countAlive()).toBe(0);
  setStatuses("alive");
  expect(await observer.countAlive()).toBe(1);
});
