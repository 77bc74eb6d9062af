import { writeFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { closeViews } from "../../../../lib/cluster/membership/views.ts";
import { agentFiles } from "../../../../lib/serf/process.ts";
import { countAlive, tryToConnect } from "../../../bench/measure/seedObserver.ts";
import { FakeAgent } from "../../support/fakeAgent.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

async function observeSeed() {
  const seed = await FakeAgent.start();
  onTestFinished(() => seed.stop());
  const view = { kind: "host", name: "seed", dir: temporaryFolder(), rpcPort: seed.port } as const;
  writeFileSync(agentFiles(view.dir).token, "token");
  const setStatuses = (...statuses: string[]) => {
    const Members = statuses.map((Status, index) => ({
      Name: `member-${index}`,
      Addr: Uint8Array.of(10, 0, 0, index),
      Status,
      Tags: {},
    }));
    seed.on["members-filtered"] = ({ answer }) => answer("", { Members });
  };
  return { seed, setStatuses, view };
}

test("counts the alive members over one connection, and closes it", async () => {
  const { seed, setStatuses, view } = await observeSeed();
  await tryToConnect(view);
  expect(seed.commands).toEqual(["handshake", "auth"]);
  setStatuses("alive", "failed", "left");
  expect(await countAlive(view)).toBe(1);
  setStatuses("alive", "alive", "alive");
  expect(await countAlive(view)).toBe(3);
  expect(seed.commands.filter((command) => command === "handshake")).toHaveLength(1);
  await closeViews();
  await expect.poll(() => seed.connections).toBe(0);
});

test("counts zero until the seed has started", async () => {
  const { seed, setStatuses, view } = await observeSeed();
  setStatuses("alive");
  seed.on["handshake"] = () => seed.disconnect();
  expect(await countAlive(view)).toBe(0);
  delete seed.on["handshake"];
  expect(await countAlive(view)).toBe(1);
});

test("reconnects after the seed closes the connection", async () => {
  const { seed, setStatuses, view } = await observeSeed();
  seed.on["members-filtered"] = () => seed.disconnect();
  expect(await countAlive(view)).toBe(0);
  setStatuses("alive");
  expect(await countAlive(view)).toBe(1);
});
