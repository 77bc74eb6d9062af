import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { fieldOf } from "../../support/project.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { idle, scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// The settings that the Compose files of other people's apps need. The tests run in order.

const stack = "e2e-containers";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const run = (name: string, ...args: string[]) => project.succeed(name, ...args, "--stack", stack);

describe("an app with all container settings", () => {
  const [tcpPort, udpPort] = [18_181, 18_182];
  const hostFolder = temporaryFolder();

  // Debian's busybox has no UDP server, so the app answers with its DNS server.
  const script = `echo 'app.example 192.0.2.7' > /dnsd.conf; dnsd -c /dnsd.conf -p 5353 -s & ${serve(8000)}`;

  function declare(version: string): void {
    project.write("app.env", `VERSION=${version}\n`);
    const app = {
      entrypoint: "sh -c",
      command: [script],
      envFile: "app.env",
      aliases: ["web_front"],
      files: { "/etc/app": "./conf" },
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
    site.declare({ web: scriptedGroup("", app) });
  }

  const overTcp = async () => (await (await fetch(`http://127.0.0.1:${tcpPort}`)).text()).trim();

  /** The address with which the app answers a DNS query for app.example. */
  async function overUdp(): Promise<string> {
    const query = Buffer.from(
      "\0\x01\x01\0\0\x01\0\0\0\0\0\0\x03app\x07example\0\0\x01\0\x01",
      "latin1",
    );
    const socket = createSocket("udp4");
    socket.send(query, udpPort, "127.0.0.1");
    const answer = once(socket, "message", { signal: AbortSignal.timeout(5000) }).finally(() =>
      socket.close(),
    );
    return ((await answer) as [Buffer])[0].subarray(-4).join(".");
  }

  test("is refused before anything is created if its port is in use", async () => {
    mkdirSync(project.path("conf/bin"), { recursive: true });
    project.write("conf/bin/tool", "#!/bin/sh\necho tool");
    project.write("conf/key", "private");
    chmodSync(project.path("conf/bin/tool"), 0o755);
    chmodSync(project.path("conf/key"), 0o600);
    declare("1");
    const other = createSocket("udp4").bind(udpPort, "127.0.0.1");
    onTestFinished(() => void other.close());
    expect(await site.refuse()).toContain(
      `groups.web.app.ports[1] wants UDP port ${udpPort} on 127.0.0.1, which is in use`,
    );
  });

  test("gets them", async () => {
    writeFileSync(join(hostFolder, "in"), "from the host");
    await site.start();
    expect(await overTcp()).toBe("1");
    expect(await site.get("web_front:8000")).toBe("1");
    expect(await overUdp()).toBe("192.0.2.7");
    expect(
      await site.exec("web", "stat -c %a /etc/app/key /etc/app/bin/tool; /etc/app/bin/tool"),
    ).toBe("600\n755\ntool");
    expect(await site.exec("web", "cat /host-ro/in; echo out > /host/out")).toBe("from the host");
    expect(readFileSync(join(hostFolder, "out"), "utf8")).toBe("out\n");
    await expect(site.exec("web", "touch /host-ro/out")).rejects.toThrow("Read-only");
    expect(
      await site.exec(
        "web",
        "pwd; ulimit -n; cat /proc/sys/net/core/somaxconn; grep -c office hosts",
      ),
    ).toBe("/etc\n1000\n777\n1");
    expect(await fieldOf((await site.running("web"))[0]!, "HostConfig.ShmSize")).toBe(
      String(96 * 2 ** 20),
    );
  });

  test("shows no change, even after a refresh, and the policies refuse its host folders", async () => {
    await project.expectNoChange(stack);
    await run("pulumi", "refresh", "--yes");
    await project.expectNoChange(stack);
    expect(await project.refuse("preview", "--summary", "--stack", stack)).toContain(
      "no-host-folders",
    );
  });

  test("is released when its env file changes, and its ports lead to the new version", async () => {
    declare("2");
    await site.start();
    expect(await overTcp()).toBe("2");
    expect(await overUdp()).toBe("192.0.2.7");
  });
});

describe("a health command", () => {
  const worker = (app: object) => scriptedGroup(`touch /$STATE; ${idle}`, { minUptime: 0, ...app });
  const declare = (STATE: string) =>
    site.declare({
      configured: worker({ environment: { STATE }, checkCommand: "cat /ready" }),
      imaged: worker({ environment: { STATE }, build: "./checked" }),
      unchecked: worker({
        environment: { STATE: "other" },
        build: "./checked",
        checkCommand: "none",
      }),
    });

  test("of the settings or of the image decides whether a version is released", async () => {
    site.writeImage("checked", "HEALTHCHECK --interval=5m CMD cat /ready");
    declare("ready");
    await site.start();
    await project.expectNoChange(stack);
    declare("broken");
    const output = await site.refuse();
    expect(output).toMatch(/configured-1 fails its checkCommand \(.*\/ready/);
    expect(output).toContain("imaged-1 fails the HEALTHCHECK of its image");
    expect(output).toContain("is still serving");
    declare("ready");
    await site.start();
  });

  test("that fails later is reported by status", async () => {
    await site.exec("configured", "rm /ready");
    const [instance] = await site.running("configured");
    await expect
      .poll(() => fieldOf(instance!, "State.Health.Status"), { timeout: 60_000, interval: 2000 })
      .toBe("unhealthy");
    expect(await project.refuse("status", "--stack", stack)).toMatch(
      /configured-1 is unhealthy: it fails its checkCommand/,
    );
  });
});

describe("a shared volume", () => {
  const borrowed = { sharedVolumes: { "web/user_files": "/work" } };
  const declare = (release: string, workerVolumes: object = borrowed.sharedVolumes) =>
    site.declare({
      // Before its owner, and with a volume that the owner mounts in turn.
      worker: scriptedGroup(idle, {
        minUptime: 0,
        sharedVolumes: { cache: "/cache", ...workerVolumes },
      }),
      web: scriptedGroup(serve(8000), {
        port: 8000,
        release: ["sh", "-c", release],
        files: { "/srv/conf": "./app.env" },
        volumes: { own: "/own" },
        sharedVolumes: { user_files: "/srv", "worker/cache": "/cache" },
      }),
      report: scriptedGroup("cat /work/schema > /work/report", {
        schedule: "@yearly",
        ...borrowed,
      }),
    });

  test("is the same for the app, its migration, a worker and a job", async () => {
    declare("cp /srv/conf /srv/schema");
    await site.start();
    await project.succeed("shell", "--stack", stack, "clock", "run", "report");
    await expect
      .poll(() => site.exec("worker", "cat /work/report").catch(String), { timeout: 30_000 })
      .toBe("VERSION=2");
    await site.exec("worker", "echo cached > /cache/entry");
    expect(await site.exec("web", "cat /srv/report /cache/entry")).toBe("VERSION=2\ncached");
    await project.expectNoChange(stack);
  });

  test("is not taken from a group that uses it without confirmation", async () => {
    declare("cp /srv/conf /srv/schema", {});
    expect(await site.refuse()).toContain("`detachedVolumes: { web/user_files: /work }`");
  });

  test("a migration that writes where only the instances have a volume fails, every time", async () => {
    declare("mkdir -p /own; [ -f /own/db ] || echo migrated > /own/db");
    for (let attempt = 0; attempt < 2; attempt++) {
      expect(await site.refuse()).toContain(
        "the command wrote /own/db, but each instance has a volume of its own at /own",
      );
    }
  });
});
