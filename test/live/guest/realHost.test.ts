import { readFileSync, rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../../lib/system/run.ts";
import { scriptedGroup, serve } from "../long/apps/scripted.ts";
import { describeUnless } from "../support/describeUnless.ts";
import type { SimulatedHost } from "../support/hosts/host.ts";
import { Site, whyHostsUnavailable } from "../support/hosts/site.ts";
import { Project } from "../support/project.ts";
import { address, network, reboot, shell, sshVariables, startGuest } from "./guest.ts";
import { user } from "./system.ts";

// A user who is not root deploys a mixed stack to a Debian server, over SSH. The tests run in order.

const stack = "dev";
const [seed, db1, db2] = ["seed", "db-1", "db-2"].map((name) => `serf-${stack}-${name}`) as [
  string,
  string,
  string,
];
/** Seconds. The emulated CPUs are about twenty times slower than real ones. */
const patience = 240;
const eventually = { timeout: patience * 1000, interval: 5000 };

/** Notes each start and each clean stop in its volume. */
const database = `echo "start $VERSION" >> /data/log; trap 'echo stop >> /data/log; exit' TERM; sleep 86400 & wait`;

function configOf(version: string, tier: string) {
  const [environment, startTimeout] = [{ VERSION: version }, patience];
  // With `after`, fewer containers start at once. Docker has 30 s for each.
  const workload = {
    build: "./plain",
    command: ["sh", "-c", database],
    stopTimeout: 60,
    after: ["web"],
  };
  const web = { port: 8000, check: "/", environment: { VERSION: "page" }, startTimeout };
  return {
    dockerHost: `ssh://${user}@${address}`,
    advertise: address,
    profile: "wan",
    convergenceTimeout: patience,
    joiners: 0,
    balancer: { address, port: 8080 },
    groups: {
      db: {
        count: 2,
        tags: { tier },
        workload: { ...workload, environment, volumes: { data: "/data" } },
      },
      web: scriptedGroup(serve(8000), web),
      report: scriptedGroup("echo got $(wget -qO- http://web:8000)", { schedule: "@yearly" }),
    },
  };
}

/** The manual's script beside ufw, and in root's crontab. */
function firewallFor(machines: readonly string[]): string {
  const page = readFileSync("docs/teams/peers.md", "utf8");
  const [script] = /(?<=```sh\n)machines=[^`]+/.exec(page)!;
  return `ufw allow ssh; ufw --force enable
cat > /root/firewall << 'SCRIPT'
${script.replace(/.*/, `machines=${machines.join()}`)}SCRIPT
sh /root/firewall
echo '@reboot sh /root/firewall' | crontab -`;
}

/** Docker's profile as it acts on Ubuntu 26.04 before Docker 29.10.1. */
const forbidSignals = `apparmor_parser --replace << END
profile docker-default flags=(attach_disconnected,mediate_deleted) {
  network, capability, file, unix, signal (receive), signal (send) set=(exists),
}
END`;

describeUnless(whyHostsUnavailable(), "a stack on a real host", () => {
  const project = new Project(900_000);
  project.variables = sshVariables;
  let site: Site | undefined;
  let peer: SimulatedHost;

  beforeAll(async () => {
    site = await Site.open(network);
    peer = await site.host("peer", 3);
    await startGuest(site);
    await shell(firewallFor([address, peer.address]), "root");
    project.writeImage("plain", []);
  });

  afterAll(async () => {
    await site?.close();
    rmSync(project.dir, { recursive: true });
  });

  async function deploy(version: string, tier: string): Promise<void> {
    project.configure(stack, configOf(version, tier));
    await project.succeed("start");
  }

  const page = async () => (await fetch(`http://${address}:8080`)).text();
  const logOf = async (member: string) =>
    (await shell(`docker exec ${member} cat /data/log`)).split("\n");
  const expectHealthy = () =>
    expect
      .poll(async () => (await project.run("status")).output, eventually)
      .toContain("is healthy");

  /** The seed, the host agent and a joiner admit the listed machine, and not this one. */
  async function expectFirewall(): Promise<void> {
    const script = `for port in 25000 25001 25002; do timeout 5 bash -c "> /dev/tcp/${address}/$port" && echo $port; done; true`;
    const options = { timeout: 60_000 };
    expect(await peer.run("sh", ["-c", script], options)).toBe("25000\n25001\n25002\n");
    expect(await run("sh", ["-c", script], options)).toBe("");
  }

  test("has what the other tests' engines lack", async () => {
    const info = await shell(
      "docker info --format '{{.CgroupDriver}} {{.CgroupVersion}} {{.SecurityOptions}}'",
    );
    expect(info).toMatch(/^systemd 2 .*name=apparmor/);
    expect(await shell("id -u")).not.toBe("0");
  });

  test("comes up behind the firewall, and serves", async () => {
    await deploy("1", "gold");
    expect(await page()).toBe("page\n");
    await expectHealthy();
    await expectFirewall();
  });

  test("stops each database cleanly in a roll, and reloads a tag", async () => {
    await deploy("2", "silver");
    for (const member of [db1, db2])
      expect(await logOf(member)).toEqual(["start 1", "stop", "start 2"]);
    await project.expectNoChange(stack);
  });

  test("runs a job", async () => {
    await project.succeed("shell", "clock", "run", "report");
    await expect.poll(() => project.succeed("logs", "report-1"), eventually).toContain("got page");
  });

  test("backs up beside a writer with another AppArmor profile", async () => {
    const writer = `--name=writer --privileged --network=none --volume=${db1}-data:/data`;
    await shell(`docker run --detach ${writer} serf-base/runtime:1 sleep 86400`);
    const output = await project
      .succeed("backup", "db", "db.tar.gz")
      .finally(() => shell("docker rm --force writer"));
    for (const name of ["writer", db1, db2]) expect(output).toContain(`Pausing ${name} `);
  });

  test("restores in place", async () => {
    await shell(`docker exec ${db1} sh -c 'echo later >> /data/log'`);
    await project.succeed("restore", "db", "db.tar.gz", "--in-place", "--yes");
    expect(await logOf(db1)).toEqual(["start 1", "stop", "start 2", "start 2"]);
  });

  test("returns from a reboot without an `up`, and so does the firewall", async () => {
    await reboot();
    await expectHealthy();
    expect(await page()).toBe("page\n");
    expect((await logOf(db1)).slice(-3)).toEqual(["start 2", "stop", "start 2"]);
    await expectFirewall();
  });

  test("says at once if AppArmor forbids signals", async () => {
    await shell(`docker stop ${seed}`);
    await shell(forbidSignals, "root");
    const output = await project.refuse("start");
    expect(output).toContain("The cluster cannot form");
    expect(output).toContain("forbids signals within a container (permission denied)");
  });
});
