import { once } from "node:events";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { runDocker } from "../../../lib/docker/engine.ts";
import { FakeEngine } from "./fakeEngine.ts";
import { temporaryFolder } from "./temporaryFolder.ts";

test("a unit test cannot connect to a socket outside the temporary folder", async () => {
  const [socket, otherFolder] = [join(temporaryFolder(), "socket"), temporaryFolder()];
  const server = createServer((connection) => connection.end()).listen(socket);
  onTestFinished(() => {
    server.close();
    vi.unstubAllEnvs();
  });
  await once(server, "listening");
  await once(connect(socket), "connect");
  vi.stubEnv("TMPDIR", otherFolder);
  await expect(once(connect(socket), "connect")).rejects.toThrow("A unit test cannot connect");
});

test("a unit test cannot run the real docker client", async () => {
  await expect(runDocker(new FakeEngine(), ["ps"])).rejects.toThrow("A unit test cannot run");
});
