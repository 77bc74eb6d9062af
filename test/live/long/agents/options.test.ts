import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, mkdirSync, readFileSync } from "node:fs";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { agentKeys } from "../../../../lib/settings/agent.ts";
import { docker } from "../../../support/docker.ts";
import { logsOf } from "../../support/agents.ts";
import { containersOf, membersIn, withStatus } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// The setting `agent`, and guests. The tests run in order.

const stack = "e2e-agent";
const named = (member: string) => `serf-${stack}-${member}`;
const gateway = "172.31.88.1";
const statsdPort = 18_805;

const base = {
  subnet: "172.31.88.0/24",
  joiners: 1,
  maxUnavailable: 1,
  convergenceTimeout: 30,
  handlerFolder: "./handlers",
  handlers: { large: "query:large", size: ["user:size", "query:size"] },
};

/** A value for every key that is passed through. */
const agent = {
  log_level: "info",
  reconnect_interval: "10s",
  reconnect_timeout: "1h30m",
  tombstone_timeout: "1.5h",
  retry_interval: "1500ms",
  broadcast_timeout: "2s",
  user_event_size_limit: 9216,
  query_size_limit: 9216,
  query_response_size_limit: 4096,
  statsd_addr: `${gateway}:${statsdPort}`,
  statsite_addr: `${gateway}:${statsdPort}`,
  protocol: 5,
  replay_on_join: true,
  enable_compression: false,
  disable_name_resolution: true,
  disable_coordinates: true,
  validate_node_names: true,
  skip_leave_on_interrupt: true,
};

const project = projectWith({ [stack]: base }, { isUp: false, timeout: 600_000 });
const command = (code: number, name: string, ...args: string[]) =>
  project.exit(code, name, "--stack", stack, ...args);

beforeAll(async () => {
  mkdirSync(project.path("handlers"));
  const scripts = { large: "head -c 2000 /dev/zero | tr '\\0' x", size: "wc -c | tee /tmp/size" };
  for (const [name, script] of Object.entries(scripts)) {
    project.write(`handlers/${name}`, `#!/bin/sh\n${script}\n`);
    chmodSync(project.path("handlers", name), 0o755);
  }
  await command(0, "start");
});

test("with Serf's default limits, large messages are refused or dropped", async () => {
  expect(await command(1, "event", "size", "x".repeat(1000))).toContain(
    "agent.user_event_size_limit",
  );
  expect(await command(1, "query", "size", "x".repeat(1100))).toContain("agent.query_size_limit");
  await command(1, "query", "large", "--expect", "1");
});

test("Serf accepts every key, and all agents are restarted for them one at a time", async () => {
  expect(Object.keys(agent)).toEqual(Object.keys(agentKeys));
  const statsd = createSocket("udp4").bind(statsdPort, gateway);
  onTestFinished(() => void statsd.close());
  const metric = once(statsd, "message");
  project.configure(stack, { ...base, agent });
  expect(await command(0, "start")).toContain("3 of 3 members have been replaced");
  expect(String((await metric)[0])).toContain("serf-agent.");
  const hostLog = readFileSync(project.path(".serf", "host", stack, "agent.log"), "utf8");
  for (const log of [hostLog, await logsOf(named("seed"))])
    expect(log).toContain("Compression Enabled: false");
  await project.expectNoChange(stack);
});

test("raised limits let large events, queries and responses through", async () => {
  expect(await command(0, "query", "large", "--expect", "all")).toContain("x".repeat(2000));
  expect(await command(0, "query", "size", "x".repeat(1100), "--expect", "all")).toMatch(
    /joiner-1 +1101/,
  );
  expect(await command(1, "query", "size", "x".repeat(1300))).toContain("gossip packet");
  await command(0, "event", "size", "x".repeat(1000));
  const size = () => docker(["exec", named("joiner-1"), "cat", "/tmp/size"]);
  await expect.poll(size, { timeout: 15_000 }).toBe("1001\n");
  expect(await command(0, "event", "size", "x".repeat(2000))).toContain("can take minutes");
  await expect.poll(size, { timeout: 150_000, interval: 1000 }).toBe("2001\n");
});

test("the log level is reloaded", async () => {
  const before = [await containersOf(stack), project.hostAgentPid(stack)];
  project.configure(stack, { ...base, agent: { ...agent, log_level: "debug" } });
  expect(await command(0, "preview", "--summary")).toContain(
    "3 members reload their configuration",
  );
  await command(0, "start");
  expect([await containersOf(stack), project.hostAgentPid(stack)]).toEqual(before);
  await expect.poll(() => logsOf(named("joiner-1")), { timeout: 40_000 }).toContain("[DEBUG]");
});

test("an agent with the documented copy of the key joins, and the review warns of it unless it is listed in guests", async () => {
  const guest = named("guest");
  const keyring = project.path("keyring.json");
  await docker(["cp", `${named("seed")}:/etc/serf/config/keyring`, keyring]);
  const [key] = JSON.parse(readFileSync(keyring, "utf8")) as [string];
  const image = (await docker(["inspect", "--format", "{{.Config.Image}}", named("seed")])).trim();
  const serf = ["--entrypoint", "/usr/local/libexec/serf", image, "agent", `-encrypt=${key}`];
  const identity = [
    "-node=embedded",
    `-bind=${gateway}:18806`,
    "-rpc-addr=127.0.0.1:18807",
    "-join=172.31.88.2:7946",
  ];
  await docker(["run", "--detach", "--name", guest, "--network=host", ...serf, ...identity]);
  onTestFinished(async () => {
    await docker(["rm", "--force", guest]);
  });
  const alive = async () => withStatus(await membersIn(named("seed")), "alive");
  await expect.poll(alive, { timeout: 20_000 }).toContain("embedded");
  expect(await command(0, "preview", "--summary")).toMatch(/Warning: embedded: .*setting guests/);
  project.configure(stack, { ...base, agent, guests: ["embedded"] });
  expect(await command(0, "preview", "--summary")).not.toContain("Warning");
});
