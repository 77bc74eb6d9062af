import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { membersIn } from "../../support/inspect.ts";
import { ClusterBed } from "./bed.ts";

const bed = new ClusterBed("e2e-host-fallback", {
  subnet: "172.31.188.0/24",
  gossipPort: 19_471,
  joiners: 0,
  hostAgent: false,
});

test("the host's container tries the published port, and joins the seed's address if that port leads nowhere", async () => {
  // The bed does not replace the seed, which keeps its old port.
  const gossipPort = 19_472;
  let attempts = 0;
  const broken = createServer((socket) => {
    attempts++;
    socket.destroy();
  });
  await once(broken.listen(gossipPort, "127.0.0.1"), "listening");
  onTestFinished(() => void broken.close());

  await bed.up({ gossipPort, hostAgent: true, hostAgentIn: "container", rpcPort: 19_473 });
  expect(attempts).toBeGreaterThan(0);
  expect(await membersIn(bed.named("seed"))).toContainEqual(
    expect.objectContaining({ name: bed.names.host, status: "alive" }),
  );
});
