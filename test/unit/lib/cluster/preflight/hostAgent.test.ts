import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import type { Member } from "../../../../../lib/serf/members.ts";
import { stopAgent } from "../../../../../lib/serf/process.ts";
import { rpcPortOf, runningAgents } from "../../../../../lib/serf/stackAgent.ts";
import { namesOf } from "../../../../../lib/naming/names.ts";
import type { FoundContainer } from "../../../../../lib/docker/found.ts";
import type { EngineInfo } from "../../../../../lib/docker/engineInfo.ts";
import { listContainers } from "../../../../../lib/docker/inventory.ts";
import { hostAgentErrors } from "../../../../../lib/cluster/preflight/hostAgent.ts";
import { parseSettings } from "../../../../../lib/settings/settings.ts";
import { startProcess } from "../../../support/agentProcess.ts";
import { onlyEngine } from "../../../support/engines.ts";
import { FakeEngine } from "../../../support/fakeEngine.ts";
import { runAgent } from "../../../support/fakeMembers.ts";
import { facts } from "../../../support/inventory.ts";
import { place } from "../../../support/settings.ts";
import { temporaryFolder } from "../../../support/temporaryFolder.ts";

async function errors(
  config: Record<string, string | number>,
  {
    isHere = true,
    own = [] as FoundContainer[],
    dir,
    ...told
  }: Partial<EngineInfo> & {
    isHere?: boolean;
    own?: FoundContainer[];
    dir?: string;
  } = {},
): Promise<string> {
  const texts = Object.entries(config).map(([key, value]) => [key, String(value)] as const);
  const settings = parseSettings(
    // An unused network, and an RPC port that is not checked.
    { subnet: "10.254.253.0/24", rpcPort: "22199", ...Object.fromEntries<string>(texts) },
    { ...place, recorded: {} },
  );
  const info = { ...facts, ...told };
  const names = {
    ...namesOf("serf", "unit-errors"),
    ...(dir !== undefined && { hostAgentDir: dir }),
  };
  return (
    await hostAgentErrors(own[0]?.engine ?? onlyEngine, settings, names, own, { isHere, info })
  ).join("\n");
}

describe("the port of the host agent", () => {
  const servers: Server[] = [];

  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });

  async function listener(host: string): Promise<number> {
    const server = createServer().listen(0, host);
    servers.push(server);
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  }

  // Ports are tried only on the engine's Linux host. macOS has a single loopback address, and other rules for binding.
  const onLinux = test.runIf(process.platform === "linux");

  onLinux.each(["0.0.0.0", "::"])("is taken if something listens on %s", async (host) => {
    const hostAgentPort = await listener(host);
    expect(await errors({ hostAgentPort })).toMatch(
      new RegExp(
        `^hostAgentPort is ${hostAgentPort}, but another process listens .*, for example ` +
          `\`pulumi config set hostAgentPort \\d+\`$`,
      ),
    );
    expect(await errors({ hostAgentPort, hostAgent: "false" })).toBe("");
    // A port on another host cannot be checked.
    expect(await errors({ hostAgentPort }, { isHere: false })).toBe("");
  });

  onLinux(
    "is not taken by the check of another stack that is deployed at the same moment",
    async () => {
      const hostAgentPort = await listener("127.0.0.1");
      const checks = [errors({ hostAgentPort }), errors({ hostAgentPort, rpcPort: 22198 })];
      expect(await Promise.all(checks)).toEqual(["", ""]);
    },
  );

  onLinux("is taken by an agent of the same name, even if its network is gone", async () => {
    const hostAgentPort = await listener("127.0.0.1");
    const dir = mkdtempSync(join(tmpdir(), "serf-obstacle-"));
    const start = {
      name: "serf-unit-errors-host",
      address: "10.254.253.1",
      port: hostAgentPort,
    };
    await startProcess(dir, start, "its token");
    try {
      expect(await errors({ hostAgentPort })).toMatch(
        /but serf-unit-errors-host, process \d+, uses that port; .* end it with `kill \d+`/,
      );
    } finally {
      await stopAgent(dir);
      rmSync(dir, { recursive: true });
    }
  });

  test("is not taken if something listens on another address", async () => {
    expect(await errors({ hostAgentPort: await listener("127.0.0.1") })).toBe("");
  });

  onLinux("is taken if it is used over UDP", async () => {
    const socket = createSocket("udp4").bind(0);
    await once(socket, "listening");
    expect(await errors({ hostAgentPort: socket.address().port })).toContain("hostAgentPort");
    socket.close();
  });

  onLinux.each([
    ["host", "running", true],
    ["host", "restarting", true],
    ["host", "paused", true],
    ["host", "exited", false],
    ["host", "created", false],
    ["seed", "restarting", false],
  ] as const)("for RPC is held by the %s's %s container: %s", async (role, state, isHeld) => {
    const [current, other] = [await listener("127.0.0.1"), await listener("127.0.0.1")];
    const engine = new FakeEngine();
    const env = [`SERF_RPC_ADDR=127.0.0.1:${current}`];
    engine.addContainer(`serf-unit-errors-${role}`, { state, env });
    const own = await listContainers(engine, {});
    const errorsFor = (rpcPort: number) => errors({ rpcPort, hostAgentPort: 22197 }, { own });
    expect(await errorsFor(current)).toMatch(isHeld ? /^$/ : /^rpcPort .* is in use/);
    expect(await errorsFor(other)).toMatch(/^rpcPort .* is in use/);
  });

  onLinux("for RPC is held by the stack's process, but a new one must be free", async () => {
    const dir = join(temporaryFolder(), "unit-errors");
    const start = { name: "serf-unit-errors-host", address: "10.254.253.1", port: 22197 };
    await startProcess(dir, start, "its token");
    try {
      const errorsFor = (rpcPort: number) =>
        errors({ rpcPort, hostAgentPort: start.port }, { dir });
      expect(await errorsFor(rpcPortOf(runningAgents(start.name)[0]!.pid)!)).toBe("");
      expect(await errorsFor(await listener("127.0.0.1"))).toMatch(/^rpcPort .* is in use/);
    } finally {
      await stopAgent(dir);
    }
  });

  const swarm = "hostAgentPort is 7946, but the engine is a Swarm node, which uses that port";

  test("is taken by a Swarm on another host, unless another port is set or the agent already had it", async () => {
    const place = { isHere: false, isSwarmNode: true };
    expect(await errors({}, place)).toContain(swarm);
    expect(await errors({}, place)).toContain("`pulumi config set hostAgentPort 7947`");
    expect(await errors({ hostAgentPort: 7947 }, place)).toBe("");
    const up = {
      id: "",
      name: "serf-unit-errors-host",
      isRunning: true,
      labels: {},
      published: [],
      engine: onlyEngine,
    };
    expect(await errors({}, { ...place, own: [up] })).toBe("");
  });
});

test("with remapped users, the host agent cannot be a container", async () => {
  const hostAgentPort = 22198;
  const inContainer = { hostAgentPort, hostAgentIn: "container" };
  const remapped = await errors(inContainer, { remapsUsers: true });
  expect(remapped).toContain("userns-remap");
  expect(remapped).toContain("run `pulumi config set hostAgentIn process` or");
  const remote = await errors(inContainer, { remapsUsers: true, isHere: false });
  expect(remote).toContain("needs; run `pulumi config set hostAgent false`");
  expect(await errors({ hostAgentPort }, { remapsUsers: true })).toBe("");
  expect(await errors(inContainer)).toBe("");
});

test("a process on the engine's host must be stopped there before a container replaces it", async () => {
  // What the members on the other machine find there.
  const there = { status: "alive" as Member["status"], isListening: true };
  const engine = new FakeEngine();
  const seed = engine.addContainer("serf-unit-errors-seed", { id: "seed" });
  runAgent(seed, () => [
    { name: "serf-unit-errors-host", address: "10.254.253.1", status: there.status, tags: {} },
  ]);
  const serveAgent = seed.serve!;
  seed.serve = (command, stdio) =>
    command[1] === "connect" && there.isListening
      ? stdio.write("tunnel: connected\n")
      : serveAgent(command, stdio);
  const container = (role: string) => ({
    id: role,
    name: `serf-unit-errors-${role}`,
    isRunning: true,
    labels: { "serf.role": role },
    published: [],
    engine,
  });
  const own = [container("seed")];
  expect(await errors({}, { isHere: false, own })).toBe(
    "the host agent is a process on the engine's host, where only a command on that machine can end it; run " +
      "`pulumi config set hostAgentIn container` and `npm start` there, then continue here",
  );
  expect(await errors({}, { isHere: false, own: [...own, container("host")] })).toBe("");
  // One that was removed a moment ago still counts as alive.
  there.isListening = false;
  expect(await errors({}, { isHere: false, own })).toBe("");
  Object.assign(there, { status: "failed", isListening: true });
  expect(await errors({}, { isHere: false, own })).toBe("");
});
