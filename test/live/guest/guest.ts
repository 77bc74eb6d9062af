/** A virtual machine with a kernel of its own, systemd, AppArmor and cgroup v2. QEMU emulates its CPUs, so it needs no KVM. */
import { appendFileSync, chmodSync, mkdirSync, renameSync } from "node:fs";
import { delimiter, join } from "node:path";
import { installPackages } from "../../../cli/setup/tools/debian.ts";
import { poll, retry } from "../../../lib/system/poll.ts";
import { run } from "../../../lib/system/run.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { makeSshKeys } from "../long/engines/credentials.ts";
import { startDockerd } from "../support/hosts/dockerd.ts";
import type { SimulatedHost } from "../support/hosts/host.ts";
import { addressOf } from "../support/hosts/network.ts";
import { endOf } from "../support/hosts/service.ts";
import { type Site, siteFolder } from "../support/hosts/site.ts";
import { loadWarmImages } from "../support/hosts/warmImages.ts";
import { makeDisk, provideSystem, user } from "./system.ts";

export const network = { name: "serf-guest", prefix: "10.213.95" };
export const address = addressOf(network, 10);

const folder = siteFolder(network);
/** The content of the guest's second disk. */
const content = join(folder, "content");
const consoleLog = join(folder, "console.log");

/** The variables with which `ssh` logs in to the guest. */
export const sshVariables = {
  PATH: [join(content, "ssh", "bin"), process.env["PATH"]].join(delimiter),
};

/** Milliseconds for a boot, and for a command in the guest. */
const timeout = 600_000;

/** Runs a script in the guest, and returns its output. */
export async function shell(script: string, as: typeof user | "root" = user): Promise<string> {
  const args = ["-o", "ConnectTimeout=30", `${as}@${address}`, "sh", "-e"];
  const env = { ...process.env, ...sshVariables };
  return (await run("ssh", args, { env, timeout, input: script })).trim();
}

/** Returns when the guest's Docker engine answers. The guest runs until the site is closed. */
export async function startGuest(site: Site): Promise<void> {
  if (!isOnPath("qemu-system-x86_64"))
    await installPackages("an emulator", "qemu-system-x86", "openssh-client");
  const system = await provideSystem(address);
  const host = await site.host("emulator", 2);
  const disk = await makeRunDisk(host);
  await host.run("sh", ["-ec", bridgeToGuest]);
  const drives = [`${join(system, "disk.raw")},snapshot=on`, disk];
  const options = [
    ...["-accel", "tcg,thread=multi", "-cpu", "max", "-smp", "2", "-m", "4096"],
    ...["-nodefaults", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci"],
    ...["-kernel", join(system, "vmlinuz"), "-initrd", join(system, "initrd.img")],
    ...["-append", "root=/dev/vda rw console=ttyS0 mitigations=off"],
    ...drives.flatMap((file) => ["-drive", `file=${file},format=raw,if=virtio,cache=unsafe`]),
    ...["-nic", "tap,ifname=guest,script=no,downscript=no,model=virtio-net-pci"],
  ];
  // What the guest writes to the cached disk goes to a temporary file.
  host.spawn("qemu-system-x86_64", options, consoleLog, { ...process.env, TMPDIR: folder });
  await awaitDocker();
}

/** Puts the guest on the site's network, in place of the emulator's host. */
const bridgeToGuest = `ip tuntap add guest mode tap
ip link add bridge up type bridge
ip address flush dev eth0
for link in eth0 guest; do ip link set $link master bridge up; done`;

/** The disk with the SSH keys and the base images. An engine outside the guest loads those in a fraction of the time. */
async function makeRunDisk(host: SimulatedHost): Promise<string> {
  const dataRoot = join(folder, "docker");
  const docker = (args: readonly string[], timeout?: number) =>
    host.run("docker", args, { timeout });
  const config = { "storage-driver": "overlay2", features: { "containerd-snapshotter": false } };
  await startDockerd(host, dataRoot, config, () => docker(["version"]));
  await loadWarmImages(docker);
  await host.kill();
  await host.start();
  mkdirSync(join(content, "docker"), { recursive: true });
  for (const name of ["image", "overlay2"])
    renameSync(join(dataRoot, name), join(content, "docker", name));
  await makeSshKeys(join(content, "ssh"), address);
  // The default key exchange takes an emulated CPU seconds.
  appendFileSync(join(content, "ssh", "config"), "KexAlgorithms curve25519-sha256\n");
  // The server reads the authorized keys as the user.
  chmodSync(join(content, "ssh"), 0o755);
  const disk = join(folder, "run.raw");
  await makeDisk(content, disk);
  return disk;
}

async function awaitDocker(): Promise<void> {
  const retries = { isTransient: () => true, timeout, interval: 3000 };
  await retry(() => shell("docker version"), retries).catch((error: unknown) => {
    throw new Error(`${String(error)}\nThe guest's console ends with:\n${endOf(consoleLog)}`);
  });
}

/** Shuts the guest down as an administrator would, and returns when its Docker engine answers again. */
export async function reboot(): Promise<void> {
  const readBoot = () => shell("cat /proc/sys/kernel/random/boot_id");
  const before = await readBoot();
  await shell("systemd-run --on-active=1 systemctl reboot", "root");
  const after = await poll(() => readBoot().catch(() => before), {
    until: (boot) => boot !== before,
    timeout,
    interval: 5000,
  });
  if (after === before) throw new Error(`The guest has not rebooted:\n${endOf(consoleLog)}`);
  await awaitDocker();
}
