import { expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { idle, scriptedGroup, ScriptedStack } from "./scripted.ts";

// For any accepted app, the preview after an `up` is empty. The provider reads containers back from the engine, which
// reorders lists and fills in defaults.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const rounds = walkSteps(2);
const stack = "e2e-stable-apps";
const groups = ["a", "b", "c", "d", "e", "f"];
/** Each group has four ports. */
const firstPort = 18_850;
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

const random = randomNumbers(seed);
const oneOf = <T>(...values: readonly T[]) => values[Math.floor(random() * values.length)]!;
const shuffled = <T>(values: readonly T[]) =>
  values
    .map((value) => ({ value, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ value }) => value);
const someOf = <T>(...values: readonly T[]) => shuffled(values).filter(() => random() < 0.6);
const someKeys = (map: object) => Object.fromEntries(someOf(...Object.entries(map)));

function randomContainerOptions() {
  return someKeys({
    capabilities: someKeys({
      adds: someOf("net_raw", "CAP_CHOWN", "KILL"),
      drops: someOf("MKNOD", "setfcap"),
    }),
    cpuSet: oneOf("0", "0-0"),
    cpuShares: oneOf(0, 2, 512),
    devices: someOf<object>(
      { hostPath: "/dev/null" },
      { hostPath: "/dev/zero", containerPath: "/dev/zeros" },
      { hostPath: "/dev/full", permissions: "r" },
    ),
    dns: someOf("127.0.0.2", "127.0.0.3"),
    dnsOpts: someOf("ndots:1", "attempts:1"),
    dnsSearches: someOf("b.test", "a.test"),
    groupAdds: someOf("7", "3"),
    hosts: someOf({ host: "b.test", ip: "127.0.0.2" }, { host: "a.test", ip: "::1" }),
    ipcMode: oneOf("private", "shareable", ""),
    privileged: false,
    runtime: oneOf("runc", ""),
    securityOpts: someOf("no-new-privileges", "label=disable"),
    shmSize: oneOf(0, 1, 128),
    stopSignal: oneOf("SIGTERM", "TERM", "15", ""),
    sysctls: someKeys({ "net.core.somaxconn": "512", "net.ipv4.tcp_keepalive_time": "60" }),
    tmpfs: someKeys({ "/scratch": "", "/small": "size=1m" }),
    ulimits: someOf({ name: "nofile", soft: 512, hard: 1024 }, { name: "core", soft: 0, hard: 0 }),
    workingDir: oneOf("/", "/tmp/", "/new/../work", ""),
  });
}

function randomApp(group: string, index: number) {
  const ports = [0, 1, 2, 3].map((offset) => {
    const hostPort = firstPort + 4 * index + offset;
    return `${oneOf("127.0.0.1", "127.0.0.2")}:${hostPort}:${oneOf(900, 3000, 3000)}/${oneOf("tcp", "tcp", "udp")}`;
  });
  return {
    minUptime: 0,
    ports: someOf(...ports),
    containerOptions: randomContainerOptions(),
    ...someKeys({
      aliases: someOf(`${group}_z`, `${group}.A`),
      checkCommand: oneOf<unknown>("true", ["true"], "none"),
      entrypoint: ["env"],
      environment: someKeys({ B: "", A: "a=b c" }),
      init: true,
      limits: someKeys({ memory: oneOf(33, 64), cpus: oneOf(0.333, 1) }),
      stopTimeout: oneOf(0, 1),
      user: oneOf("0", "0:0", "root"),
    }),
  };
}

async function publishedBy(group: string): Promise<string[]> {
  const lines = (await docker(["port", `serf-${stack}-${group}-proxy`]))
    .split("\n")
    .filter(Boolean);
  return lines.map((line) => line.split(" -> ").reverse().join(":")).sort();
}

test.each(Array.from({ length: rounds }, (_, round) => round))(
  `random apps are deployed as declared, and then nothing changes (seed ${seed}, round %i)`,
  async () => {
    const apps = groups.map((group, index) => [group, randomApp(group, index)] as const);
    site.declare(Object.fromEntries(apps.map(([group, app]) => [group, scriptedGroup(idle, app)])));
    await site.start();
    for (const [group, { ports }] of apps)
      expect(await publishedBy(group)).toEqual(ports.toSorted());
    for (const options of [[], ["--refresh"]]) {
      const preview = ["preview", "--diff", "--expect-no-changes", ...options, "--stack", stack];
      await project.succeed("pulumi", ...preview);
    }
  },
);
