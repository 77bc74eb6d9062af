import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import { tryPublishing } from "../../../../../lib/cluster/preflight/ports.ts";

/** Tests a port that a program has at an address. */
async function taken(
  at: string,
  wanted: string,
  published: (port: number) => string[],
): Promise<string | undefined> {
  const server = createServer().listen(0, at);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  try {
    return await tryPublishing([{ published: published(port) }], wanted, port);
  } finally {
    server.close();
  }
}

test.each([
  ["the same address", "127.0.0.1", "127.0.0.1"],
  ["all addresses, where it has one", "127.0.0.1", "0.0.0.0"],
  ["one address, where it has all", "0.0.0.0", "127.0.0.1"],
  ["those of IPv6 as well", "0.0.0.0", "::"],
  ["all addresses of both kinds, where it has one", "127.0.0.1", "::"],
])("a port of the stack's own balancer is free for %s", async (_, at, wanted) => {
  expect(await taken(at, wanted, (port) => [`${at}:${port}/tcp`])).toBeUndefined();
});

// Ports are tried only on the engine's Linux host. macOS lets a socket bind all addresses beside one that has a single address.
test.runIf(process.platform === "linux").each([
  ["none", () => []],
  ["another port", (port: number) => [`0.0.0.0:${port + 1}/tcp`]],
  ["the port at another address", (port: number) => [`127.0.0.9:${port}/tcp`]],
])("another program's port is in use, if the balancer has %s", async (_, published) => {
  expect(await taken("127.0.0.1", "0.0.0.0", published)).toBe("EADDRINUSE");
});

test("a port that needs privileges is left to the engine", async () => {
  const refuse = () => Promise.resolve("EACCES");
  expect(await tryPublishing([], "0.0.0.0", 80, "tcp", refuse)).toBeUndefined();
});
