/** The guest's operating system: Debian with its own Docker packages, as on a small server. */
import { copyFile, mkdir, rm, writeFile } from "node:fs/promises";
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { provide } from "../../../cli/setup/tools/cache.ts";
import { installPackages } from "../../../cli/setup/tools/debian.ts";
import { isOnPath } from "../../../lib/system/searchPath.ts";
import { run } from "../../../lib/system/run.ts";
import { debianMirror } from "../support/debianMirror.ts";

/** It is in the group `docker`. */
export const user = "me";

/** Where the guest mounts its second disk, which has what differs between runs: the folders `docker` and `ssh`. */
const runFolder = "/srv";

const suite = "trixie";

const packages = [
  ...["linux-image-cloud-amd64", "systemd-sysv", "dbus", "udev", "apparmor", "openssh-server"],
  ...["docker.io", "docker-cli", "docker-buildx", "iptables", "iproute2", "ufw", "cron"],
];

const setup = `useradd --create-home --groups docker --password '*' ${user}
systemctl enable systemd-networkd
systemctl mask apt-daily.timer apt-daily-upgrade.timer systemd-networkd-wait-online.service
mkdir -p /var/lib/docker
apt-get clean`;

/** The guest has no gateway, so it reaches only its own network. */
function filesOf(address: string): Record<string, string[]> {
  return {
    "etc/hostname": ["guest"],
    "etc/hosts": ["127.0.0.1 localhost guest"],
    "etc/resolv.conf": [],
    "etc/fstab": [
      "/dev/vda / ext4 defaults",
      `/dev/vdb ${runFolder} ext4 defaults`,
      `${runFolder}/docker /var/lib/docker none bind`,
    ],
    "etc/systemd/network/wired.network": [
      "[Match]",
      "Driver=virtio_net",
      "[Network]",
      `Address=${address}/24`,
    ],
    "etc/ssh/sshd_config.d/test.conf": [
      `HostKey ${runFolder}/ssh/host_key`,
      `AuthorizedKeysFile ${runFolder}/ssh/authorized_keys`,
    ],
  };
}

/** @returns the folder in the user's cache that has `disk.raw`, `vmlinuz` and `initrd.img`. */
export async function provideSystem(address: string): Promise<string> {
  const files = filesOf(address);
  const recipe = createHash("sha256").update(JSON.stringify([packages, setup, files]));
  return await provide(
    `test-guest-${suite}-${recipe.digest("hex").slice(0, 12)}`,
    async (folder) => {
      if (!isOnPath("debootstrap"))
        await installPackages(
          "Debian's installer",
          "debootstrap",
          "debian-archive-keyring",
          "e2fsprogs",
        );
      const root = join(folder, "root");
      const install = [
        "debootstrap",
        `--include=${packages.join()}`,
        suite,
        root,
        await debianMirror(),
      ];
      // What it mounts and starts ends with it.
      await run("unshare", ["--mount", "--pid", "--fork", ...install], { timeout: 1_800_000 });
      await run("chroot", [root, "sh", "-ec", setup], { timeout: 120_000 });
      for (const [path, lines] of Object.entries(files)) {
        await mkdir(dirname(join(root, path)), { recursive: true });
        await writeFile(join(root, path), lines.map((line) => `${line}\n`).join(""));
      }
      for (const name of ["vmlinuz", "initrd.img"])
        await copyFile(join(root, name), join(folder, name));
      await makeDisk(root, join(folder, "disk.raw"));
      await rm(root, { recursive: true });
    },
  );
}

/** Writes a sparse file with a file system that has the content of a folder. */
export async function makeDisk(content: string, file: string): Promise<void> {
  await run("mke2fs", ["-q", "-t", "ext4", "-d", content, file, "8G"], { timeout: 600_000 });
}
