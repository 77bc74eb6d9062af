/**
 * `node test/live/long/machine/fromNothing.ts`: does what `vagrant up` does with a fresh Debian, in about five minutes
 * and without a virtual machine. The provisioning script of the Vagrantfile brings the cluster up, and again after a restart.
 * Needs root on Debian or Ubuntu.
 *
 * Tools that are in the user's cache for this version of the project are copied into it, which saves the time to
 * download or build them.
 */
import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { once } from "node:events";
import { connect } from "node:net";
import { homedir } from "node:os";
import { basename, join, resolve } from "node:path";
import { foreground } from "../../../../lib/system/foreground.mjs";
import { toolSourcesHash } from "../../../../cli/setup/tools/goTools.ts";
import { docker } from "../../../support/docker.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { BootedMachine } from "./bootedMachine.ts";
import { FreshRoot, whyRootsUnavailable } from "./freshRoot.ts";

const project = resolve(import.meta.dirname, "../../../..");
const machine = new BootedMachine("serf-machine", "172.20.20.10");
const { name, address } = machine;
const vagrantfile = readFileSync(join(project, "Vagrantfile"), "utf8");
const provisioning = /inline: "(.*)"/.exec(vagrantfile)![1]!;

const skipReason = await whyRootsUnavailable();
if (skipReason !== undefined) throw new Error(skipReason);
const root = await FreshRoot.make();
try {
  await furnish();
  await machine.boot(root);
  await provision();
  await machine.restart();
  await provision();
  console.log(
    "A fresh Debian was set up as a machine with a cluster, which came up again after a restart.",
  );
} finally {
  await machine.remove();
  root.remove();
}

/** Adds what a Vagrant box has: systemd and its user, and the copy of the project. */
async function furnish(): Promise<void> {
  await root.install("systemd-sysv", "dbus", "ca-certificates");
  await root.sh("useradd --create-home --shell /bin/bash vagrant");
  const excluded = new Set([".git", ".serf", ".vagrant", "node_modules"]);
  cpSync(project, root.path("vagrant"), {
    recursive: true,
    filter: (path) => !excluded.has(basename(path)),
  });
  const cache = join(".cache", "serf-cluster");
  const own = join(homedir(), cache);
  const hash = toolSourcesHash();
  for (const entry of existsSync(own) ? readdirSync(own) : []) {
    if (!entry.startsWith("tools-") || !entry.includes(hash)) continue;
    cpSync(join(own, entry), root.path("home/vagrant", cache, entry), { recursive: true });
  }
  await root.sh("chown -R vagrant: /home/vagrant /vagrant");
}

/** Does what Vagrant does at the end of `vagrant up`, and checks the result. */
async function provision(): Promise<void> {
  const environment = ["NODE_EXTRA_CA_CERTS", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"];
  const passed = environment.flatMap((variable) => ["--env", variable]);
  const code = await foreground("docker", ["exec", ...passed, name, "sh", "-c", provisioning]);
  if (code !== 0) throw new Error(`The provisioning exited with ${code}.`);

  const user = ["exec", "--user", "vagrant", "--workdir", "/vagrant", name];
  const members = await docker(
    [...user, "npm", "run", "--silent", "members", "--", "--stack", "vagrant"],
    30_000,
  );
  const alive = members.match(/ alive /g)?.length;
  if (alive !== 5) throw new Error(`${alive ?? 0} of 5 members are alive:\n${members}`);
  const rootOwned = await docker([...user, "find", ".", "-not", "-user", "vagrant"], 30_000);
  if (rootOwned !== "") throw new Error(`These files do not belong to the user:\n${rootOwned}`);
  await eventually(`The gossip port at ${address}`, 60_000, async () => {
    const signal = AbortSignal.timeout(1000);
    const socket = connect({ host: address, port: 7946 });
    const reached = await once(socket, "connect", { signal }).catch(() => undefined);
    socket.destroy();
    return reached;
  });
}
