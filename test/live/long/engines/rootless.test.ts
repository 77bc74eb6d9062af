import { once } from "node:events";
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { isOnPath } from "../../../../lib/system/searchPath.ts";
import { installPackages } from "../../../../cli/setup/tools/debian.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { startService } from "../../support/hosts/service.ts";
import { whyHostsUnavailable, Site, siteFolder } from "../../support/hosts/site.ts";
import { Project } from "../../support/project.ts";
import { ScriptedStack, scriptedGroup, serve } from "../apps/scripted.ts";

// A stack with a job on an engine of the user nobody. The tests run in order.

const stack = "e2e-rootless";
const network = { name: "serf-user", prefix: "10.213.92" };
const home = join(siteFolder(network), "home");
const socket = join(home, "docker.sock");
const nobody = 65_534;

/** Docker's script for this, dockerd-rootless.sh, is in a package that GitHub's runners lack. */
const rootlessEngine = [
  ...["rootlesskit", "--net=slirp4netns", "--port-driver=builtin", "--disable-host-loopback"],
  ...["--copy-up=/etc", "--copy-up=/run", "--propagation=rslave"],
  // The copy of /run has links to root's files, where the engine wants its own.
  ...["sh", "-c", "rm -f /run/containerd /run/docker /run/xtables.lock && exec dockerd"],
];

/** Starts the engine on a simulated host with this machine's name, so that it counts as local. */
async function startRootlessEngine(site: Site): Promise<void> {
  if (!["rootlesskit", "slirp4netns", "newuidmap"].every(isOnPath)) {
    await installPackages("what a rootless engine needs", "rootlesskit", "slirp4netns", "uidmap");
  }
  const host = await site.host(network.name, 2);
  await host.run("hostname", [hostname()]);
  chmodSync(siteFolder(network), 0o711);
  mkdirSync(home);
  chownSync(home, nobody, nobody);
  const ranges = join(siteFolder(network), "subids");
  writeFileSync(ranges, "nobody:200000:65536\n");
  for (const file of ["/etc/subuid", "/etc/subgid"])
    await host.run("mount", ["--bind", ranges, file]);
  // The host gets its own device node, with the mode that udev gives it on ordinary machines.
  await host.run("mount", ["-t", "tmpfs", "devices", "/dev/net"]);
  await host.run("mknod", ["--mode=666", "/dev/net/tun", "c", "10", "200"]);
  const path = "/usr/sbin:/usr/bin:/sbin:/bin";
  await startService(host, {
    command: [
      "setpriv",
      `--reuid=${nobody}`,
      `--regid=${nobody}`,
      "--clear-groups",
      ...rootlessEngine,
    ],
    env: { HOME: home, XDG_RUNTIME_DIR: home, PATH: path },
    log: join(siteFolder(network), "dockerd.log"),
    answers: () => run("docker", ["--host", `unix://${socket}`, "version"]),
  });
}

describeUnless(whyHostsUnavailable(), "a rootless engine", () => {
  const project = new Project(900_000);
  const apps = new ScriptedStack(project, stack);
  let site: Site | undefined;

  beforeAll(async () => {
    site = await Site.open(network);
    await startRootlessEngine(site);
    apps.declare({
      web: scriptedGroup(serve(8000), { port: 8000, check: "/", environment: { VERSION: "one" } }),
      report: scriptedGroup("echo got $(wget -qO- http://web:8000)", { schedule: "@yearly" }),
    });
  });

  afterAll(async () => {
    await site?.close();
    await run("rm", ["-rf", project.dir]);
  });

  test("runs a job", async () => {
    project.variables = { DOCKER_HOST: `unix://${socket}` };
    await apps.start();
    await project.succeed("shell", "--stack", stack, "clock", "run", "report");
    const log = () => project.succeed("logs", "report-1", "--stack", stack);
    await expect.poll(log, { timeout: 30_000 }).toContain("got one");
    await project.expectNoChange(stack);
    await project.succeed("stop", "--yes", "--stack", stack);
  });

  test("refuses a job if the engine's address does not reveal its socket", async () => {
    const relay = createServer({ allowHalfOpen: true }, (client) => {
      const engine = connect(socket);
      for (const side of [client, engine]) side.on("error", () => undefined);
      client.pipe(engine).pipe(client);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    project.variables = { DOCKER_HOST: `tcp://127.0.0.1:${(relay.address() as AddressInfo).port}` };
    try {
      expect(await apps.refuse()).toContain("groups.report.app.schedule needs the engine's socket");
    } finally {
      relay.close();
    }
    expect(await run("docker", ["--host", `unix://${socket}`, "ps", "--all", "--quiet"])).toBe("");
  });
});
