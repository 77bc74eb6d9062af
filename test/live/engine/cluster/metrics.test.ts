import { execFileSync } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { providePrometheus } from "../../support/prometheus.ts";
import { ClusterBed } from "./bed.ts";

// long/peers/monitoring.test.ts has the alerts on a real server.

describeUnless(await providePrometheus(), "the seed's metrics", () => {
  const [gossipKey, port] = [newKey(), 18_748];
  const bed = new ClusterBed("e2e-metrics", {
    subnet: "172.31.109.0/24",
    gossipPort: 18_746,
    rpcPort: 18_747,
    joiners: 1,
    tags: { note: "private" },
    gossipKey,
    metrics: { port },
  });
  const soon = { timeout: 180_000, interval: 1000 };
  const scrape = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const promtool = (args: string[], input = "") =>
    execFileSync("promtool", args, { input, encoding: "utf8" });

  /** Plain agents in one container, which probe rarely, cost a small part of as many containers. */
  async function runAgents(names: readonly string[]): Promise<void> {
    const { image, address } = (await bed.configure({})).agents.seed.container;
    const script = `for name; do i=$((i + 1))
      /usr/local/libexec/serf agent -node="$name" -bind=$(hostname -i):$((8000 + i)) -rpc-addr=127.0.0.1:$((9000 + i)) \\
        -encrypt="$0" -retry-join=${address}:7946 -profile=wan -log-level=err >/dev/null &
      sleep 0.2
    done; wait`;
    const options = ["--detach", `--network=${bed.names.network}`, "--entrypoint=sh"];
    const id = await docker(["run", ...options, image, "-c", script, gossipKey, ...names]);
    onTestFinished(async () => {
      await docker(["rm", "--force", id.trim()], 60_000);
    });
  }

  /** In milliseconds, of both the agent and the server. */
  async function cpuTime(): Promise<number> {
    const path = `/containers/${bed.named("seed")}/stats?stream=false&one-shot=true`;
    const stats = (await bed.engine.client.request({ method: "GET", path })) as {
      readonly cpu_stats: { readonly cpu_usage: { readonly total_usage: number } };
    };
    return stats.cpu_stats.cpu_usage.total_usage / 1e6;
  }

  test("the example's configuration and rules pass promtool", () => {
    expect(promtool(["check", "config", "examples/monitoring/prometheus.yml"])).toContain(
      "9 rules",
    );
    expect(promtool(["test", "rules", "examples/monitoring/alerts.test.yml"])).toContain("SUCCESS");
  });

  test("they pass promtool whatever a member is named, and have no tag or key", async () => {
    await runAgents(['odd"} 1\nforged\\']);
    await expect.poll(scrape, soon).toContain('serf_other_member_status{member="odd');
    const text = await scrape();
    expect(promtool(["check", "metrics"], text)).toBe("");
    expect(text).toContain('serf_group_members_alive{group="host"} 1');
    for (const hidden of [gossipKey, "private", "\nforged"]) expect(text).not.toContain(hidden);
  });

  test("with 100 members, a scrape takes under 50 ms of CPU time", async () => {
    const { agents } = await bed.configure({ joiners: 100 });
    await runAgents(agents.joiners.slice(1).map(({ name }) => name));
    await expect.poll(scrape, soon).toContain('serf_group_members_alive{group="joiner"} 100');
    const [rounds, before] = [10, await cpuTime()];
    // Longer than the server keeps a response.
    for (let round = 0; round < rounds; round++) await pause(1100).then(scrape);
    const each = ((await cpuTime()) - before) / rounds;
    process.stderr.write(`A scrape and a second of gossip: ${each.toFixed(1)} ms of CPU time\n`);
    expect(each).toBeLessThan(50);
  });
});
