import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { askEveryMember } from "../../support/gossip.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { census, type Machine, machines, stack } from "./machines.ts";

// How a stack enters and leaves a cluster across machines, and its keys. The tests run in order.

describeUnless(whyHostsUnavailable(), "changes of a cluster across machines", () => {
  const { a, b, laptop } = machines(2);
  const [key, wrongKey] = [newKey(), newKey()];
  const soon = { timeout: 40_000, interval: 500 };
  // Serf gives up on failed members after seconds, as it otherwise does after a day.
  const agent = { reconnect_timeout: "1s", tombstone_timeout: "1s" };
  let base = {};
  let ofB = {};

  beforeAll(async () => {
    const workload = {
      image: await busyboxImage(),
      command: ["busybox", "httpd", "-f", "-p", "8000"],
      port: 8000,
      advertisePort: true,
    };
    base = { groups: { web: { count: 1, workload } } };
    ofB = { ...base, peers: [a.peer], hostAgentIn: "container" };
  });

  const aliveAt = async (machine: Machine, member = "seed") =>
    census((await machine.members(member)).filter(({ status }) => status === "alive"));

  async function expectWhole(): Promise<void> {
    for (const machine of [a, b]) {
      const whole = { [`${a.address} alive`]: 3, [`${b.address} alive`]: 3 };
      await expect.poll(() => aliveAt(machine, "web-1").catch(String), soon).toEqual(whole);
    }
  }

  async function keysOf(machine: Machine) {
    const listed = await askEveryMember(() => machine.serf("seed", "keys", "-list"));
    return listed.match(/\S+= +\[\d+\/\d+\]/g);
  }

  test("bad input is refused before anything is created", async () => {
    const holder = a.host.spawn(
      "node",
      ["-e", 'require("dgram").createSocket("udp4").bind(26002)'],
      "/dev/null",
    );
    const cases = [
      [
        { advertise: b.address },
        `advertise is ${b.address}, which is not an address of this host; it must be one of ${a.address}`,
      ],
      [
        { advertisePorts: "26000-26100" },
        `UDP port 26002 on ${a.address}, which serf-dev-web-1 needs, is in use`,
      ],
    ] as const;
    for (const [config, message] of cases) {
      a.configure({ ...base, ...config });
      expect(await a.project.refuse("start")).toContain(message);
      expect(await a.docker("ps", "--all", "--quiet")).toBe("");
      expect(await a.docker("volume", "ls", "--quiet")).toBe("");
    }
    holder.kill();
  });

  test("publishAddress alone gets a warning, and a rolling change advertises the running members", async () => {
    a.configure({});
    await a.setKey(key);
    const before = await a.deploy({ ...base, advertise: undefined, publishAddress: a.address });
    expect(before).toMatch(
      /publishAddress is [\d.]+, but advertise is not set.* queries get no answer/,
    );
    const after = await a.deploy({ ...base, maxUnavailable: 1 });
    expect(after).toContain("3 of 3 members have been replaced");
    expect(after).not.toContain("advertise is not set");
    expect(await aliveAt(a)).toEqual({ [`${a.address} alive`]: 3 });
    await a.project.succeed("drift");
  });

  test("a peer with another key is reported, and joined once the keys are the same", async () => {
    b.configure(ofB);
    await b.setKey(wrongKey);
    const message = `The peer ${a.peer} has another gossip key`;
    expect(await b.project.succeed("start")).toContain(message);
    expect(await b.project.exit(1, "status")).toContain(message);
    await b.setKey(key);
    expect(await b.project.succeed("start")).not.toContain("The peer");
    await expectWhole();
  });

  test("a key rotation is refused while it would lock a member out", async () => {
    await b.host.cut();
    await expect.poll(async () => census(await a.members())[`${b.address} failed`], soon).toBe(3);
    await a.setKey(newKey());
    expect(await a.project.refuse("start")).toMatch(
      /the cluster cannot reach serf-dev-host.*would lock out/,
    );
    await a.setKey(key);
    await b.host.heal();
    await expectWhole();
    expect(await keysOf(b)).toEqual([expect.stringContaining(key)]);
  });

  test("a rotation reaches the other stack, survives its restarts, and its next `up` cannot undo it", async () => {
    expect(await a.project.succeed("rotateKey")).toContain("in each other stack");
    const [listed = ""] = (await keysOf(b))!;
    const [rotated = ""] = listed.split(" ");
    expect(rotated).not.toBe(key);
    expect(await keysOf(b)).toEqual([expect.stringContaining("[6/6]")]);
    await b.stopEngine();
    await b.startEngine();
    await expectWhole();
    const refusal = await b.project.refuse("start");
    expect(refusal).toContain("has rotated the cluster's key");
    expect(refusal).not.toContain(rotated);
    const containers = await b.docker("ps", "--quiet");
    await b.setKey(rotated);
    await b.project.succeed("start");
    expect(await b.docker("ps", "--quiet")).toBe(containers);
    expect(await keysOf(a)).toEqual([listed]);
    await b.project.succeed("drift");
  });

  test("members that are all replaced at once are back for the other stack when the `up` has ended", async () => {
    await b.deploy({ ...ofB, agent });
    await a.deploy({ ...base, agent });
    await expect
      .poll(() => aliveAt(b), { timeout: 15_000 })
      .toEqual({ [`${a.address} alive`]: 3, [`${b.address} alive`]: 3 });
  });

  test("halves that have forgotten each other, and have restarted meanwhile, merge without an `up`", async () => {
    await a.host.cut();
    for (const machine of [a, b]) {
      const names = async () => (await machine.members()).length;
      await expect.poll(names, { ...soon, timeout: 120_000 }).toBe(3);
    }
    await a.stopEngine();
    await a.startEngine();
    await pause(10_000);
    expect(await aliveAt(b)).toEqual({ [`${b.address} alive`]: 3 });
    await a.host.heal();
    await expectWhole();
  });

  test("encryption cannot be turned off under the others", async () => {
    await a.project.succeed("pulumi", "config", "rm", "--stack", stack, "gossipKey");
    a.configure({ ...base, agent, encryptGossip: false });
    expect(await a.project.refuse("start")).toContain(
      "encryptGossip is false, but the members run with encryption",
    );
    await expectWhole();
  });

  test("an existing cluster without encryption is joined only by the opt-out, which the policy refuses", async () => {
    await laptop.start(b, {});
    // A server that says nothing must not hide what is wrong with the other peer.
    const script = 'require("net").createServer(() => {}).listen(9001)';
    laptop.host.spawn("node", ["-e", script], "/dev/null");
    const toLaptop = await b.deploy({
      ...ofB,
      agent,
      peers: [`${laptop.address}:9001`, laptop.peer],
    });
    expect(toLaptop).toContain(":9001 is unreachable (it does not answer as a Serf agent)");
    expect(toLaptop).toContain(`The peer ${laptop.peer} does not encrypt its gossip`);
    await a.project.succeed("stop", "--yes");
    await a.deploy({ ...base, encryptGossip: false, peers: [laptop.peer], join: "gateway" });
    const joined = { [`${a.address} alive`]: 3, [`${laptop.address} alive`]: 1 };
    await expect.poll(async () => census(await laptop.members()), soon).toEqual(joined);
    await a.docker("restart", `serf-${stack}-web-1`);
    await expect.poll(() => aliveAt(a, "web-1").catch(String), soon).toEqual(joined);
    // The workload counts as ready only after its `minUptime`.
    await expect.poll(() => a.project.run("drift"), soon).toMatchObject({ code: 0 });
    expect(await a.project.refuse("preview", "--summary")).toMatch(
      /encrypted-gossip[^]*encryptGossip must be true/,
    );
    for (const { project } of [a, b]) await project.succeed("stop", "--yes");
    await laptop.leave();
  });

  test("a host behind NAT advertises the NAT's address, and serves a site", async () => {
    const nat = (rule: string) =>
      laptop.host.run("iptables", ["--table", "nat", "--append", ...rule.split(" ")]);
    await laptop.host.run("sh", ["-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
    await nat(`PREROUTING -d ${laptop.address} -j DNAT --to-destination ${a.address}`);
    await nat(`POSTROUTING -s ${a.address} -j MASQUERADE`);
    // As on a cloud, the other machine never sees the host's own address.
    await a.host.run("sh", ["-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/accept_redirects"]);
    await a.host.run("ip", ["route", "add", b.address, "via", laptop.address]);
    b.configure({});
    await b.setKey(key);
    await b.deploy({ ...base, peers: [`${laptop.address}:25000`] });
    a.configure({});
    await a.setKey(key);
    const command = [
      "sh",
      "-c",
      "echo hello > /tmp/index.html && exec busybox httpd -f -p 8000 -h /tmp",
    ];
    const groups = { web: { count: 1, app: { image: await busyboxImage(), command, port: 8000 } } };
    await a.deploy({
      advertise: laptop.address,
      publishAddress: a.address,
      groups,
      balancer: { port: 8080, address: a.address },
    });
    await expect
      .poll(() => aliveAt(b), soon)
      .toEqual({ [`${laptop.address} alive`]: 4, [`${b.address} alive`]: 3 });
    // This member can list the others later than the seed, and Serf fails for an answer from one that it does not list.
    await expect
      .poll(() => b.serf("web-1", "reachability").catch(String), soon)
      .toContain("Successfully contacted all live nodes");
    expect(await (await fetch(`http://${a.address}:8080`)).text()).toBe("hello\n");
    await a.project.succeed("status");
    await a.project.expectNoChange(stack);
    await laptop.host.run("iptables", [
      "--insert",
      "FORWARD",
      "-s",
      a.address,
      "-d",
      a.address,
      "-j",
      "DROP",
    ]);
    expect(await a.project.exit(1, "status")).toContain(
      `The stack's own members reach each other at ${laptop.address} too`,
    );
  });
});
