import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { JsonTestResults } from "vitest/node";
import { run } from "../../../../lib/system/run.ts";
import { findConda, provideClient } from "../../current/docker.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { startDockerd } from "../../support/hosts/dockerd.ts";
import type { SimulatedHost } from "../../support/hosts/host.ts";
import { Site, siteFolder, whyHostsUnavailable } from "../../support/hosts/site.ts";
import { loadWarmImages } from "../../support/hosts/warmImages.ts";

// The core live tests on a laptop with Docker Desktop. The engine is on another simulated host, whose processes and
// containers' addresses the laptop cannot reach. A context selects it, the client has buildx, and published ports are forwarded.

const network = { name: "serf-desk", prefix: "10.213.96" };
const folder = siteFolder(network);
const socket = `unix://${folder}/docker.sock`;
const clientConfig = join(folder, "client");

const files = [
  "cluster",
  "clusterChanges",
  "workload",
  "apps",
  "owners",
  "pulumiInternals",
  "released/preview",
].map((name) => `test/live/quick/${name}.test.ts`);

const skipReason =
  whyHostsUnavailable() ??
  (findConda() ? undefined : "The docker client with buildx needs conda or micromamba.");

describeUnless(skipReason, "Docker Desktop", () => {
  let site: Site | undefined;
  let laptop: SimulatedHost;
  let env: NodeJS.ProcessEnv;

  const docker = (args: readonly string[], timeout = 60_000) =>
    laptop.run("docker", args, { env, timeout });

  beforeAll(async () => {
    const client = await provideClient();
    site = await Site.open(network);
    laptop = await site.host("laptop", 2);
    const machine = await startMachine(site);

    mkdirSync(join(clientConfig, "cli-plugins"), { recursive: true });
    symlinkSync(join(client, "docker-buildx"), join(clientConfig, "cli-plugins/docker-buildx"));
    // `CI` would turn a skipped test into a failed one.
    const inherited = Object.entries(process.env).filter(([name]) => !/^(DOCKER_|CI$)/.test(name));
    env = {
      ...Object.fromEntries(inherited),
      DOCKER_CONFIG: clientConfig,
      PATH: [client, process.env["PATH"]].join(delimiter),
    };
    await docker(["context", "create", "desktop-linux", "--docker", `host=${socket}`]);
    await docker(["context", "use", "desktop-linux"]);
    await loadWarmImages(docker);
    const forwarder = [join(import.meta.dirname, "forwardPorts.ts"), machine.address];
    laptop.spawn(process.execPath, forwarder, join(folder, "forwarder.log"), env);
  });

  afterAll(() => site?.close());

  test("passes the core live tests, except for one that needs a local engine", async () => {
    const report = join(folder, "report.json");
    const [file, ...args] = [
      ...laptop.commandIn(resolve(".")),
      ...[process.execPath, "node_modules/vitest/vitest.mjs", "run", ...files],
      ...["--config=test/vitest.config.ts", "--reporter=default", "--reporter=json"],
      `--outputFile=${report}`,
    ];
    await run(file, args, { env, timeout: 3_000_000 });
    const { testResults } = JSON.parse(readFileSync(report, "utf8")) as JsonTestResults;
    const notPassed = testResults
      .flatMap(({ assertionResults }) => assertionResults)
      .filter(({ status }) => status !== "passed");
    expect(notPassed.map(({ title }) => title)).toEqual([
      "a balancer port that another program is using",
    ]);
  });
});

/** Starts the virtual machine with its engine. */
async function startMachine(site: Site): Promise<SimulatedHost> {
  const machine = await site.host("docker-desktop", 3);
  const answers = () => machine.run("docker", [`--host=${socket}`, "version"]);
  await startDockerd(machine, join(folder, "docker"), { hosts: [socket] }, answers);
  // The forwarder's connections must also reach the ports that are published on loopback.
  await machine.run("sysctl", ["-w", "net.ipv4.conf.eth0.route_localnet=1"]);
  const rule = "-t nat -I PREROUTING -i eth0 -p tcp -j DNAT --to-destination 127.0.0.1";
  await machine.run("iptables", ["--wait", ...rule.split(" ")]);
  return machine;
}
