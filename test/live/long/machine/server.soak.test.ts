import { cpSync, mkdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { askSecurely } from "../../support/ask.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { type Pebble, startPebble } from "../../support/pebble/pebble.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { makeSshKeys } from "../engines/credentials.ts";
import { BootedMachine } from "./bootedMachine.ts";
import { FreshRoot, whyRootsUnavailable } from "./freshRoot.ts";

// The guide in docs/sites/server.md: a machine with nothing but SSH gets a site with HTTPS.

const skipReason = await whyRootsUnavailable();
const stack = "e2e-server";
const host = "shop.example";
const pebble = "e2e-server-pebble";

describeUnless(skipReason && `It cannot be made: ${skipReason}.`, "an empty server", () => {
  const machine = new BootedMachine("e2e-server", "172.20.21.10");
  const folder = temporaryFolder();
  const project = projectWith({}, { timeout: 900_000 });
  let root: FreshRoot;
  let authority: Pebble;

  beforeAll(async () => {
    root = await FreshRoot.make();
    await root.install("systemd-sysv", "dbus", "ca-certificates", "openssh-server");
    await makeSshKeys(folder, machine.address);
    mkdirSync(root.path("root/.ssh"), { recursive: true, mode: 0o700 });
    cpSync(join(folder, "authorized_keys"), root.path("root/.ssh/authorized_keys"));
    cpSync(join(folder, "host_key"), root.path("etc/ssh/ssh_host_ed25519_key"));
    await machine.boot(root);
    authority = await startPebble({
      name: pebble,
      network: machine.name,
      address: "172.20.21.20",
      hosts: { [host]: machine.address },
      httpPort: 80,
      validity: 86_400,
      folder,
    });
    vi.stubEnv("PATH", join(folder, "bin") + delimiter + process.env["PATH"]!);
  });

  afterAll(async () => {
    await docker(["rm", "--force", pebble]);
    await machine.remove();
    vi.unstubAllEnvs();
    root.remove();
  });

  test("serves HTTPS after the documented commands", async () => {
    const server = `root@${machine.address}`;
    const install = "apt-get update && apt-get install --yes docker.io";
    await run("ssh", [server, install], { timeout: 600_000 });
    const { directory, directoryRoot } = authority;
    project.configure(stack, {
      joiners: 0,
      groups: { web: { count: 2, app: { build: "examples/web", port: 8000, check: "/", host } } },
      balancer: {
        port: 80,
        address: "0.0.0.0",
        tls: {
          port: 443,
          email: "ops@shop.example",
          directory,
          directoryRoot,
        },
      },
    });
    const set = ["config", "set", "--stack", stack, "dockerHost", `ssh://${server}`];
    await project.succeed("pulumi", ...set);
    await project.succeed("start", "--stack", stack);
    await expect
      .poll(() => site().catch(String), { timeout: 150_000, interval: 1000 })
      .toMatch(/^Hello from web-\d$/m);
    await project.succeed("stop", "--yes", "--stack", stack);
  });

  async function site(): Promise<string> {
    const place = { host: machine.address, port: 443 };
    return (await askSecurely(host, place, authority.authority)).text;
  }
});
