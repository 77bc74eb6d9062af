import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { readProxyOption } from "../../../../lib/docker/userlandProxy.ts";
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
  ["dockerd", { [main]: "{" }, undefined],
  ["sleep 10", { [main]: off }, undefined],
])("%s with %j has the proxy: %s", (command, files, expected) => {
  expect(readProxyOption(hostWith(command, files))).toBe(expected);
});

test("a file that has changed since the daemon started does not show that it has the proxy", () => {
  expect(readProxyOption(hostWith("dockerd", { [main]: on }, 150))).toBeUndefined();
  expect(readProxyOption(hostWith("dockerd", { [main]: off }, 150))).toBe(false);
});
