import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import type { FreshRoot } from "./freshRoot.ts";

/**
 * A fresh Debian with systemd, running in a container on this machine's engine. It has its own address and can run its
 * own Docker engine. Tested with cgroup v1.
 */
export class BootedMachine {
  readonly name: string;
  readonly address: string;

  constructor(name: string, address: string) {
    this.name = name;
    this.address = address;
  }

  /** @param root with `systemd-sysv` and `dbus`. */
  async boot(root: FreshRoot): Promise<void> {
    const { name, address } = this;
    const load = 'tar -C "$1" -c . | docker import - "$2"';
    await run("sh", ["-c", load, "sh", root.dir, name], { timeout: 120_000 });
    await docker(["network", "create", "--subnet", `${address}/24`, name]);
    // Not `--privileged`: root on this machine may not have every capability either.
    const capabilities = ["SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE", "SYS_NICE", "SYSLOG"];
    const unconfined = ["seccomp", "apparmor", "systempaths"];
    await docker(
      [
        ...["run", "--detach", "--tty", "--name", name, "--network", name, "--ip", address],
        ...capabilities.flatMap((capability) => ["--cap-add", capability]),
        ...unconfined.flatMap((what) => ["--security-opt", `${what}=unconfined`]),
        ...["--device-cgroup-rule", "a *:* rwm", "--stop-signal", "RTMIN+3"],
        ...["--tmpfs", "/run:exec", "--volume", "/var/lib/docker"],
        ...["--volume", "/sys/fs/cgroup:/sys/fs/cgroup:ro"],
        ...[name, "/sbin/init"],
      ],
      60_000,
    );
    await this.#isUp();
  }

  async restart(): Promise<void> {
    await docker(["restart", "--time", "60", this.name], 120_000);
    await this.#isUp();
  }

  async remove(): Promise<void> {
    const { name } = this;
    await docker(["stop", "--time", "60", name], 90_000).catch(() => undefined);
    await docker(["rm", "--force", "--volumes", name], 60_000).catch(() => undefined);
    await docker(["network", "rm", name]).catch(() => undefined);
    await docker(["image", "rm", name]).catch(() => undefined);
  }

  async #isUp(): Promise<void> {
    const ask = ["exec", this.name, "systemctl", "is-system-running"];
    const isRunning = async () => (await docker(ask).catch(() => "")).trim() === "running";
    await eventually(
      "The booted machine",
      60_000,
      async () => (await isRunning()) || undefined,
      1000,
    );
  }
}
