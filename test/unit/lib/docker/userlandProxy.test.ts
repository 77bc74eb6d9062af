import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import { filesBySsh, localFiles, readProxyOption } from "../../../../lib/docker/userlandProxy.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const main = "/etc/docker/daemon.json";
const [off, on] = ['{ "userland-proxy": false }', '{ "userland-proxy": true }'];

/** A host whose daemon has started at second 100. */
function hostWith(command: string, files: Record<string, string>, writtenAt = 50): string {
  const root = temporaryFolder();
  const cmdline = `${command.replaceAll(" ", "\0")}\0`;
  const all = { ...files, "/run/docker.pid": "7\n", "/proc/7/cmdline": cmdline };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(root + path), { recursive: true });
    writeFileSync(root + path, text);
    const time = path in files ? writtenAt : 100;
    utimesSync(root + path, time, time);
  }
  return root;
}

function readHere(root: string) {
  return readProxyOption((path) => localFiles(root + path));
}

/** @param server a script that gets the command line as its arguments. Default: it runs them as sshd does. */
function readBySsh(root: string, server = 'exec sh -c "$*"') {
  const folder = temporaryFolder();
  const script = `#!/bin/sh\nwhile [ "$1" != there ]; do shift; done; shift\n${server}\n`;
  writeFileSync(join(folder, "ssh"), script, { mode: 0o755 });
  vi.stubEnv("PATH", folder + delimiter + process.env["PATH"]!);
  const unset = { user: undefined, port: undefined, socket: undefined };
  const read = filesBySsh({ kind: "ssh", hostname: "there", ...unset });
  return readProxyOption((path) => read(root + path));
}

afterEach(() => vi.unstubAllEnvs());

// The remote host's `stat` is that of Linux.
const ways = process.platform === "linux" ? { readHere, readBySsh } : { readHere };

describe.each(Object.entries(ways))("%s", (_, read) => {
  test.each<[string, Record<string, string>, boolean | undefined]>([
    ["/usr/bin/dockerd -H fd:// --containerd=/run/containerd.sock", {}, true],
    ["dockerd", { [main]: "" }, true],
    ["dockerd", { [main]: on }, true],
    ["dockerd -H fd://", { [main]: off }, false],
    ["dockerd --userland-proxy=false", {}, false],
    ["dockerd --userland-proxy --debug", {}, true],
    ["dockerd --userland-proxy-path=/bin/false", {}, true],
    ["dockerd --config-file /other.json", { [main]: on, "/other.json": off }, false],
    ["dockerd --config-file=/other.json", { [main]: off, "/other.json": "{}" }, true],
    ["dockerd --config-file=/it's;$HOME", { "/it's;$HOME": off }, false],
    ["dockerd", { [main]: "{" }, undefined],
    ["dockerd", { [`${main}/unreadable`]: "" }, undefined],
    ["sleep 10", { [main]: off }, undefined],
  ])("%s with %j has the proxy: %s", async (command, files, expected) => {
    expect(await read(hostWith(command, files))).toBe(expected);
  });

  test("a file that has changed since the daemon started does not show that it has the proxy", async () => {
    expect(await read(hostWith("dockerd", { [main]: on }, 150))).toBeUndefined();
    expect(await read(hostWith("dockerd", { [main]: off }, 150))).toBe(false);
  });
});

test.each(["exec cat", "exit 255"])("a server that answers `%s` shows nothing", async (server) => {
  expect(await readBySsh(hostWith("dockerd", {}), server)).toBeUndefined();
});
