import { createSocket } from "node:dgram";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { fieldOf } from "../../support/inspect.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// The settings that the Compose files of other people's apps need. The tests run in order.

const stack = "e2e-containers";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

const [tcpPort, udpPort] = [18_612, 18_182];
const hostFolder = temporaryFolder();

/** Six apps start at once, which takes longer than one. */
const groupOf = (script: string, app: object) =>
  scriptedGroup(script, { startTimeout: 15, ...app });

/** Workers that are released only if the right health command counts. */
function checkedGroups() {
  const worker = (file: string, app: object) =>
    groupOf(`touch ${file}; ${idle}`, { minUptime: 0, ...app });
  site.writeImage("checked", "HEALTHCHECK --interval=5m CMD cat /ready");
  return {
    configured: worker("/ready", { checkCommand: "cat /ready" }),
    imaged: worker("/ready", { build: "./checked" }),
    unchecked: worker("/other", { build: "./checked", checkCommand: "none" }),
  };
}

const borrowed = { "shop/user_files": "/shared" };
const sharingGroups = {
  // Before its owner, and with a volume that the owner mounts in turn.
  worker: groupOf(idle, { minUptime: 0, sharedVolumes: { cache: "/cache", ...borrowed } }),
  shop: groupOf(serve(8000), {
    port: 8000,
    release: ["sh", "-c", "cp /srv/conf /srv/schema"],
    files: { "/srv/conf": "./app.env" },
    volumes: { own: "/own" },
    sharedVolumes: { user_files: "/srv", "worker/cache": "/cache" },
  }),
  report: groupOf("cat /shared/schema > /shared/report", {
    schedule: "@yearly",
    sharedVolumes: borrowed,
  }),
};

/** @param files more files of the app `web`. */
function declare(variables: string, files: object = {}): void {
  project.write("app.env", variables);
  const app = {
    entrypoint: "sh -c",
    command: [serve(8000)],
    envFile: "app.env",
    aliases: ["web_front"],
    files: { "/etc/app": "./conf", ...files },
    hostFolders: { "/host": hostFolder, "/host-ro": `${hostFolder}:ro` },
    port: 8000,
    ports: [`${tcpPort}:8000`, `${udpPort}:5353/udp`],
    containerOptions: {
      shmSize: 96,
      stopSignal: "SIGTERM",
      workingDir: "/etc",
      capabilities: { drops: ["MKNOD"] },
      ulimits: [{ name: "nofile", soft: 1000, hard: 2000 }],
      sysctls: { "net.core.somaxconn": "777" },
      hosts: [{ host: "office", ip: "192.0.2.1" }],
      tmpfs: { "/scratch": "size=1m" },
    },
  };
  site.declare({ web: groupOf("", app), ...checkedGroups(), ...sharingGroups });
}

const overTcp = async () => (await (await fetch(`http://127.0.0.1:${tcpPort}`)).text()).trim();

/** Debian's busybox has no UDP server, but the app's kernel counts the datagrams for a closed port. */
async function expectUdpToArrive(): Promise<void> {
  const received = async () =>
    Number(await site.exec("web", "grep '^Udp: [0-9]' /proc/net/snmp | cut -d ' ' -f 3"));
  const before = await received();
  const socket = createSocket("udp4");
  socket.send("hello", udpPort, "127.0.0.1", () => socket.close());
  await expect.poll(received, { timeout: 10_000 }).toBe(before + 1);
}

test("an app is refused before anything is created if its port is in use", async () => {
  mkdirSync(project.path("conf/bin"), { recursive: true });
  project.write("conf/bin/tool", "#!/bin/sh\necho tool");
  project.write("conf/key", "private");
  chmodSync(project.path("conf/bin/tool"), 0o755);
  chmodSync(project.path("conf/key"), 0o600);
  declare("VERSION=1\n");
  const other = createSocket("udp4").bind(udpPort, "127.0.0.1");
  onTestFinished(() => void other.close());
  expect(await site.refuse()).toContain(
    `groups.web.app.ports[1] wants UDP port ${udpPort} on 127.0.0.1, which is in use`,
  );
});

test("an app gets all container settings", async () => {
  writeFileSync(join(hostFolder, "in"), "from the host");
  await site.start();
  expect(await overTcp()).toBe("1");
  expect(await site.get("web_front:8000")).toBe("1");
  await expectUdpToArrive();
  expect(
    await site.exec("web", "stat -c %a /etc/app/key /etc/app/bin/tool; /etc/app/bin/tool"),
  ).toBe("600\n755\ntool");
  expect(await site.exec("web", "cat /host-ro/in; echo out > /host/out")).toBe("from the host");
  expect(readFileSync(join(hostFolder, "out"), "utf8")).toBe("out\n");
  await expect(site.exec("web", "touch /host-ro/out")).rejects.toThrow("Read-only");
  expect(
    await site.exec("web", "pwd; cat /proc/sys/net/core/somaxconn; grep -c office hosts"),
  ).toBe("/etc\n777\n1");
  // The app's own process: one that `docker exec` starts sometimes gets the hard limit as its soft one.
  expect(await site.exec("web", "cat /proc/1/limits")).toMatch(/open files +1000 +2000 /);
  expect(await fieldOf((await site.running("web"))[0]!, "HostConfig.ShmSize")).toBe(
    String(96 * 2 ** 20),
  );
});

test("a shared volume is the same for the app, its migration, a worker and a job", async () => {
  await project.succeed("shell", "--stack", stack, "clock", "run", "report");
  await expect
    .poll(() => site.exec("worker", "cat /shared/report").catch(String), { timeout: 60_000 })
    .toBe("VERSION=1");
  await site.exec("worker", "echo cached > /cache/entry");
  expect(await site.exec("shop", "cat /srv/report /cache/entry")).toBe("VERSION=1\ncached");
});

test("a preview shows no change, even after a refresh", async () => {
  await project.succeed("pulumi", "refresh", "--yes", "--skip-preview", "--stack", stack);
  await project.expectNoChange(stack);
});

test("a release brings a changed env file, and files of 11 MB with a warning, and the ports lead to the new version", async () => {
  // The warning counts the app's other files too, and rounds up.
  const size = 10.5 * 2 ** 20;
  project.write("big", "x".repeat(size));
  const variables = '\uFEFFA=pa#ss\r\nB=#fff\r\nC="say \\"hi\\""\r\nD: 1\r\nVERSION=2\r\n';
  declare(variables, { "/big": "./big" });
  expect(await site.start()).toContain("groups.web.app.files has 11 MB");
  expect(await site.exec("web", 'stat -c %s /big; echo "$A|$B|$C|$D"')).toBe(
    `${size}\npa#ss|#fff|say "hi"|1`,
  );
  expect(await overTcp()).toBe("2");
  await expectUdpToArrive();
});
