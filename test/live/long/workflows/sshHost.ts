/** This machine as a Docker host behind a real SSH server, which listens on loopback. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { afterAll } from "vitest";
import { retry } from "../../../../lib/system/poll.ts";
import { run } from "../../../../lib/system/run.ts";
import { temporaryFolder } from "../../support/stack.ts";
import { makeSshKeys } from "../engines/credentials.ts";
import { provideServer } from "../engines/secondEngine.ts";

export async function startSshHost() {
  const folder = temporaryFolder();
  const port = String(await freePort());
  await provideServer();
  await makeSshKeys(folder, `[127.0.0.1]:${port}`);
  mkdirSync("/run/sshd", { recursive: true });
  // The temporary folder's parent is writable by all, which the server would refuse.
  const args = ["-D", "-f", join(folder, "sshd_config"), "-o", "StrictModes=no"];
  const server = spawn("/usr/sbin/sshd", args, { stdio: "ignore" });
  afterAll(() => void server.kill());
  const scan = () => run("ssh-keyscan", ["-p", port, "127.0.0.1"]);
  return {
    address: `ssh://${userInfo().username}@127.0.0.1:${port}`,
    key: readFileSync(join(folder, "key"), "utf8"),
    knownHosts: await retry(scan, { isTransient: () => true, interval: 200, timeout: 30_000 }),
    /** Has an `ssh` that logs in with the key. */
    clientFolder: join(folder, "bin"),
    stop: () => void server.kill(),
  };
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
