import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { census, dockerVersion, machines, stack } from "./machines.ts";

// What keeps a machine's members reachable, and what `status` says when they are not. The tests run in order.

const page = readFileSync("docs/teams/peers.md", "utf8");

/** Whether this machine, which is not in the cluster, can connect to a port. */
async function isOpen(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port });
  const signal = AbortSignal.timeout(3000);
  const connected = once(socket, "connect", { signal }).then(
    () => true,
    () => false,
  );
  return await connected.finally(() => socket.destroy());
}

describeUnless(whyHostsUnavailable(), "the reachability of a machine's members", () => {
  const { a, laptop } = machines(8, { userlandProxy: { a: false } });
  const key = newKey();
  const soon = { timeout: 90_000, interval: 1000 };
  const config = { joiners: 1 };
  const whole = { [`${a.address} alive`]: 3, [`${laptop.address} alive`]: 1 };
  const withoutProxy = /Docker \S+ runs without its userland proxy, so /.source;
  let version: number;

  beforeAll(async () => {
    version = await dockerVersion();
  });

  async function expectAlive(expected = whole): Promise<void> {
    for (const member of ["seed", "joiner-1", "host"])
      await expect.poll(() => a.members(member).then(census, String), soon).toEqual(expected);
    await expect.poll(async () => census(await laptop.members()), soon).toEqual(expected);
  }

  async function expectHealthy(): Promise<void> {
    await expectAlive();
    await a.project.succeed("status");
  }

  test("an engine that would keep stale conntrack entries is refused in the first preview", async () => {
    a.configure(config);
    await a.setKey(key);
    if (version < 23) {
      expect(await a.project.refuse("pulumi", "preview", "--stack", stack)).toMatch(
        new RegExp(`advertise is ${a.address}, but ${withoutProxy}stale conntrack entries`),
      );
      await a.switchProxy(true);
    }
    expect(await a.project.succeed("start")).not.toMatch(/userland|UDP packets/);
    await laptop.start(a, { encrypt_key: key, start_join: [a.peer] });
    await expectHealthy();
  });

  test("the firewall rules of the manual admit the cluster and nobody else", async () => {
    const ports = [25_000, 25_001, 25_002];
    const reached = async () => {
      const since = new Date();
      const socket = createSocket("udp4");
      for (const port of ports) socket.send("probe", port, a.address);
      const tcp = await Promise.all(ports.map((port) => isOpen(a.address, port)));
      await pause(2000);
      socket.close();
      return { tcp, udp: (await a.logs(since)).match(/Decrypt packet failed/g)?.length ?? 0 };
    };
    expect(await reached()).toEqual({ tcp: [true, true, true], udp: 3 });
    const [, rules = ""] = /```sh\nmachines=.*\n([^`]+)```/.exec(page) ?? [];
    await a.shell(`machines=${a.address},${laptop.address}\n${rules}`);
    expect(await reached()).toEqual({ tcp: [false, false, false], udp: 0 });
    // As ufw does.
    await a.shell(`
      iptables -A INPUT -i lo -j ACCEPT
      iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT
      iptables -P INPUT DROP`);
    const endpoints = ports.map((port) => `${a.address}:${port}`);
    expect(await laptop.serf("join", ...endpoints)).toContain("contacting 3 nodes");
    await expectHealthy();
  });

  test("`status` names a machine that admits no TCP", async () => {
    const rule = `FORWARD -p tcp -d ${laptop.address} --syn -j DROP`;
    await a.shell(`iptables -I ${rule}`);
    try {
      expect(await a.project.exit(1, "status")).toContain("is a live member, but admits no TCP");
    } finally {
      await a.shell(`iptables -D ${rule}`);
    }
  });

  test("with the manual's configuration, all members return from a reboot whose address comes late", async () => {
    const [, command = ""] = /^ExecStartPre=(.*)$/m.exec(page) ?? [];
    await a.reboot({ addressDelay: 5000, configure: command.replace("192.0.2.10", a.address) });
    await expectHealthy();
  });

  test("without it, `status` names the address, and `up` brings the members back", async () => {
    await a.reboot({ addressDelay: 5000 });
    expect(await a.project.exit(1, "status")).toContain(
      `could not start serf-dev-joiner-1, serf-dev-seed, because the host did not have the address ${a.address}`,
    );
    await a.project.succeed("start");
    await expectHealthy();
  });

  test("a failed member of another stack counts only with --all-members", async () => {
    await a.project.succeed("status", "--all-members");
    await laptop.host.cut();
    try {
      await expect
        .poll(async () => census(await a.members())[`${laptop.address} failed`], soon)
        .toBe(1);
      await a.project.succeed("status");
      expect(await a.project.exit(1, "status", "--all-members")).toContain(
        `Members at ${laptop.address} have failed: laptop.`,
      );
    } finally {
      await laptop.host.heal();
    }
    // The kernel may still remember that the address did not answer.
    await expect.poll(() => laptop.serf("join", a.peer), soon).toContain("Successfully joined");
    await expectAlive();
  });

  test("without the proxy, a killed member is reachable again, or `status` says how to repair it", async () => {
    if (a.hasUserlandProxy) await a.switchProxy(false);
    await expectAlive();
    const joiner = `serf-${stack}-joiner-1`;
    await a.docker("kill", joiner);
    await pause(10_000);
    await a.docker("start", joiner);
    await expectAlive();
    if (version < 23) {
      await expect(a.serf("joiner-1", "reachability")).rejects.toThrow();
      expect(await a.project.exit(1, "status")).toMatch(
        new RegExp(`queries of .*${joiner}.* get no acknowledgement .*${withoutProxy}stale`),
      );
      // The stack can still be changed, by replacing all members.
      expect(await a.deploy({ ...config, limits: { memory: 96 } })).toContain(
        `advertise is ${a.address}, but Docker`,
      );
      await a.switchProxy(true);
    }
    await expectHealthy();
  });

  test("without the proxy, a second stack on the host is reachable, or is refused and reported", async () => {
    const second = ["--stack", "second"];
    a.project.configure("second", {
      advertise: a.address,
      advertisePorts: "26000-26009",
      peers: [a.peer],
      joiners: 0,
      hostAgent: false,
    });
    await a.setKey(key, "second");
    const both = { ...whole, [`${a.address} alive`]: 4 };
    const isolated = new RegExp(`${withoutProxy}the members of two stacks on this host`);
    if (version < 29) {
      await a.switchProxy(false);
      expect(await a.project.refuse("start", ...second)).toMatch(isolated);
      await a.switchProxy(true);
    }
    await a.project.succeed("start", ...second);
    await expectAlive(both);
    await a.project.succeed("status", ...second);
    if (version < 29) {
      await a.switchProxy(false);
      await expectAlive(both);
      expect(await a.project.exit(1, "status", ...second)).toMatch(isolated);
    }
    await a.project.succeed("stop", "--yes", ...second);
  });
});
