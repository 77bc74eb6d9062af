import { beforeEach, expect, test } from "vitest";
import { drain, type Senders } from "../../../../../lib/apps/release/drain.ts";
import { type FakeContainer, FakeEngine } from "../../../support/fakeEngine.ts";

const address = "10.9.0.7";
let balancer: FakeContainer;
let proxy: FakeContainer;
let senders: Senders;

function hasConnections(ofBalancer: () => number, ofProxy = 0): void {
  balancer.run = () =>
    JSON.stringify({ peers: { [address]: ofBalancer(), "10.9.0.8": 9 }, hasOldWorker: false });
  proxy.run = () => JSON.stringify({ [address]: ofProxy });
}

beforeEach(() => {
  const [a, b] = [new FakeEngine("a"), new FakeEngine("b")];
  [balancer, proxy] = [a.addContainer("balancer"), b.addContainer("proxy")];
  senders = {
    balancers: [{ container: "balancer", engine: a }],
    proxies: [{ container: "proxy", engine: b }],
    switchedAt: 0,
  };
});

test("a drain ends when the instance's last connection has closed", async () => {
  let open = 2;
  hasConnections(() => --open);
  expect(await drain(address, 60, senders)).toBeUndefined();
  expect(open).toBe(0);
});

test("just after a switch, it also waits for the clients of the previous HAProxy process", async () => {
  hasConnections(() => 0);
  let queries = 0;
  balancer.run = () => JSON.stringify({ peers: {}, hasOldWorker: ++queries < 3 });
  await drain(address, 60, { ...senders, switchedAt: Date.now() });
  expect(queries).toBe(3);
});

test("at the timeout the connections of balancers and proxies are counted", async () => {
  hasConnections(() => 2, 1);
  expect(await drain(address, 0, senders)).toBe("3 open connections");
});

test("a sender that does not answer may have connections, but one that has stopped has none", async () => {
  hasConnections(() => 0);
  proxy.state = "paused";
  expect(await drain(address, 0, senders)).toContain("unknown");
  proxy.state = "exited";
  expect(await drain(address, 0, senders)).toBeUndefined();
});
