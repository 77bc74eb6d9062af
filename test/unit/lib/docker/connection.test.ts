import { createServer, type Server } from "node:http";
import { existsSync, writeFileSync } from "node:fs";
import type { AddressInfo, ListenOptions } from "node:net";
import { delimiter, join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { clientEngine, pingEngine } from "../../../../lib/docker/engine.ts";
import { pause } from "../../../../lib/system/run.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

let server: Server | undefined;

afterEach(() => {
  vi.unstubAllEnvs();
  server?.closeAllConnections();
  server?.close();
});

/** Answers like an engine, below a path. */
async function serve(place: ListenOptions, base = ""): Promise<number> {
  server = createServer((request, response) => {
    const isBelow = request.url?.startsWith(base) ?? false;
    const path = request.url?.slice(base.length);
    if (isBelow && path === "/_ping") response.setHeader("api-version", "1.41").end("OK");
    else if (isBelow && path === "/v1.41/version") {
      response.setHeader("content-type", "application/json").end('{"Version":"20.10"}');
    } else response.writeHead(404).end("elsewhere");
  });
  await new Promise<void>((resolve) => server!.listen(place, resolve));
  return (server.address() as AddressInfo).port;
}

async function versionAt(host: string): Promise<string> {
  vi.stubEnv("DOCKER_HOST", host);
  return await pingEngine(clientEngine());
}

test("a socket whose path has a space", async () => {
  const path = join(temporaryFolder(), "my docker.sock");
  await serve({ path });
  expect(await versionAt(`unix://${path}`)).toBe("20.10");
});

test("an IPv6 address, with and without a scheme", async () => {
  const port = await serve({ host: "::1", port: 0 });
  expect(await versionAt(`tcp://[::1]:${port}`)).toBe("20.10");
  expect(await versionAt(`[::1]:${port}`)).toBe("20.10");
});

test("a path before the API's", async () => {
  const port = await serve({ host: "127.0.0.1", port: 0 }, "/engines/a");
  expect(await versionAt(`tcp://127.0.0.1:${port}/engines/a`)).toBe("20.10");
  await expect(versionAt(`tcp://127.0.0.1:${port}`)).rejects.toThrow("elsewhere");
});

test("an SSH connection that the engine has closed while it was idle is not used again", async () => {
  const folder = temporaryFolder();
  const [path, exited] = [join(folder, "docker.sock"), join(folder, "exited")];
  await serve({ path });
  const ssh = `#!${process.execPath}
    const socket = require("node:net").connect(${JSON.stringify(path)});
    process.stdin.pipe(socket).pipe(process.stdout);
    socket.on("close", () => {
      require("node:fs").writeFileSync(${JSON.stringify(exited)}, "");
      process.exit(0);
    });`;
  writeFileSync(join(folder, "ssh"), ssh, { mode: 0o755 });
  vi.stubEnv("PATH", folder + delimiter + process.env["PATH"]!);
  expect(await versionAt("ssh://idle.example")).toBe("20.10");
  server!.closeAllConnections();
  await expect.poll(() => existsSync(exited), { timeout: 30_000 }).toBe(true);
  // This process is notified of the exit a moment later.
  await pause(1000);
  expect(await pingEngine(clientEngine(), 10_000)).toBe("20.10");
});

test("TLS says which files it needs", async () => {
  const folder = temporaryFolder();
  vi.stubEnv("DOCKER_TLS_VERIFY", "1");
  vi.stubEnv("DOCKER_CERT_PATH", folder);
  const needed = `TLS needs ca.pem, cert.pem and key.pem in ${folder}, which lacks `;
  await expect(versionAt("tcp://127.0.0.1:1")).rejects.toThrow(
    `${needed}ca.pem and cert.pem and key.pem`,
  );
  writeFileSync(join(folder, "ca.pem"), "");
  await expect(versionAt("tcp://127.0.0.1:1")).rejects.toThrow(
    `${needed}cert.pem and key.pem; if the engine asks for no certificate, any will do: \`openssl req`,
  );
});
