/** What can happen to the etcd example. Each step begins with a healthy cluster, and must leave one. */
import { randomUUID } from "node:crypto";
import { expect } from "vitest";
import type { EtcdStack } from "./stack.ts";

/** Gives the members a new version, and expects that each is replaced. */
async function roll(etcd: EtcdStack, settings: object = {}): Promise<void> {
  const version = randomUUID();
  etcd.version = { environment: { VERSION: version }, ...settings };
  await etcd.expectQuorumDuring(() => etcd.run("start"));
  for (const index of etcd.indices) {
    const printed = await etcd.dockerOf(index, "exec", etcd.container(index), "env");
    expect(printed).toContain(version);
  }
}

async function scale(etcd: EtcdStack, count: number): Promise<void> {
  etcd.count = count;
  await etcd.expectQuorumDuring(() => etcd.run("start"));
}

export const steps = {
  "a rolling change": (etcd) => roll(etcd),

  async "a rolling change whose members need 45 s to start"(etcd) {
    // Only the first start in each volume is slow, or every later step would be.
    const marker = `/var/lib/etcd/${randomUUID()}`;
    const script = `[ -e ${marker} ] || sleep 45; touch ${marker}; exec start-etcd`;
    await roll(etcd, { command: ["sh", "-c", script] });
  },

  async "a broken version and its rollback"(etcd) {
    const { version } = etcd;
    await etcd.expectQuorumDuring(async () => {
      // It takes part in the cluster, and exits before `minUptime`.
      etcd.version = { command: ["timeout", "4", "start-etcd"] };
      await expect(etcd.run("start")).rejects.toThrow(`0 of ${etcd.count} members were changed`);
      etcd.version = version;
      await etcd.run("start");
    });
  },

  async "a killed leader"(etcd) {
    const leader = await etcd.leader();
    await etcd.dockerOf(leader, "kill", etcd.container(leader));
    await etcd.expectWrites();
    await etcd.run("start");
  },

  "a change between 3 and 5 members": (etcd) => scale(etcd, etcd.count === 3 ? 5 : 3),

  async "the loss of the first member's data while the others are down"(etcd) {
    const [first, ...others] = etcd.indices as [number, ...number[]];
    const all = (indices: readonly number[], command: string) =>
      Promise.all(indices.map((index) => etcd.dockerOf(index, command, etcd.container(index))));
    await all(others, "kill");
    await etcd.dockerOf(first, "exec", etcd.container(first), "rm", "-r", "/var/lib/etcd/member");
    await all([first], "kill");
    const since = `--since=${Date.now() / 1000}`;
    await all([first], "start");
    await expect
      .poll(() => etcd.dockerOf(first, "logs", since, etcd.container(first)), {
        timeout: 120_000,
        interval: 1000,
      })
      .toContain("etcd-1 has no data. It waits");
    await all(others, "start");
    await etcd.run("start");
  },

  async "a destroy and a new up"(etcd) {
    await etcd.run("stop", "--yes");
    await etcd.run("start");
  },

  async "a backup that is restored into an empty stack"(etcd) {
    const file = etcd.project.path(`${randomUUID()}.tar.gz`);
    const saved = [...etcd.writer.acknowledged];
    await etcd.run("backup", "etcd", file);
    await etcd.expectIntact();
    await etcd.run("stop", "--yes", "--volumes");
    etcd.names.reverse();
    await etcd.run("restore", "etcd", file);
    etcd.writer.acknowledged = saved;
    await etcd.run("start");
  },

  async "a backup that is restored in place"(etcd) {
    const file = etcd.project.path(`${randomUUID()}.tar.gz`);
    const saved = [...etcd.writer.acknowledged];
    await etcd.run("backup", "etcd", file);
    await etcd.expectIntact();
    await etcd.run("restore", "etcd", file, "--in-place", "--yes");
    etcd.writer.acknowledged = saved;
  },
} satisfies Record<string, (etcd: EtcdStack) => Promise<void>>;

export type Step = keyof typeof steps;
