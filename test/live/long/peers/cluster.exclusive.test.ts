import { readFileSync } from "node:fs";
import { afterEach, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { pause } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { haproxyImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { debian, provideDebian } from "../workloads/debian.ts";
import { failuresDuring, hostileWeb } from "../workloads/exampleClients.ts";
import {
  renderedConfig,
  useLocalBaseImages,
  withLocalHaproxy,
} from "../workloads/exampleImages.ts";
import { census, type Machine, machines, stack, suspicions } from "./machines.ts";

// Two stacks of the same name each run the HAProxy example, and a third machine has a plain agent. The tests run in order.

/** Inserts or deletes the rule with which a machine drops 5 % of another's packets. */
function dropFrom(source: Machine, receiver: Machine, action: string): Promise<string> {
  const share = ["--match", "statistic", "--mode", "random", "--probability", "0.05"];
  const rule = ["PREROUTING", "--table", "raw", "--source", source.address, ...share, "-j", "DROP"];
  return receiver.host.run("iptables", [action, ...rule]);
}

describeUnless(whyHostsUnavailable(), "one cluster across machines", () => {
  const { a, b, laptop } = machines(1, {
    moreImages: async () => {
      await provideDebian();
      return [debian, await haproxyImage()];
    },
  });
  const key = newKey();
  let groups: Record<"web" | "lb", { workload: object }>;
  // Only one side needs to know the other.
  const configOf = (machine: Machine) => ({
    groups,
    hostAgentIn: "process",
    ...(machine === b && { peers: [a.peer] }),
  });
  const whole = {
    [`${a.address} alive`]: 5,
    [`${b.address} alive`]: 5,
    [`${laptop.address} alive`]: 1,
  };
  const soon = { timeout: 60_000, interval: 500 };

  const at = async ({ address }: { address: string }) =>
    (await laptop.members()).filter(
      (member) => member.address === address && member.status === "alive",
    );
  const alive = (members: { address: string; status: string }[]) =>
    census(members.filter(({ status }) => status !== "left"));

  async function expectWhole(): Promise<void> {
    for (const members of [
      () => a.members("lb-1"),
      () => b.members("web-2"),
      () => laptop.members(),
    ]) {
      await expect.poll(async () => alive(await members()), soon).toEqual(whole);
    }
  }

  const lb = `serf-${stack}-lb-1`;
  const serversOf = async (machine: Machine) =>
    (await machine.docker("exec", lb, "cat", renderedConfig)).match(/[\d.]+:\d+$/gm)?.sort();
  /** Those of its servers that HAProxy has not reported as down since a time. */
  const serversInUse = async (machine: Machine, since: Date) => {
    const config = await machine.docker("exec", lb, "cat", renderedConfig);
    const logs = `docker logs --since ${since.toISOString()} ${lb} 2>&1`;
    const log = await machine.host.run("sh", ["-c", logs]);
    return [...config.matchAll(/^ +server (\S+) (\S+)$/gm)]
      .filter(([, name]) => !log.includes(`Server web/${name!} is DOWN`))
      .map(([, , endpoint]) => endpoint)
      .sort();
  };
  const serversAt = (...hosts: Machine[]) =>
    hosts.flatMap(({ address }) => [`${address}:25005`, `${address}:25007`]);

  // Each member is restarted for this option, and Serf forgets what has left, as it does after a day.
  const rolled = { maxUnavailable: 1, agent: { tombstone_timeout: "1s" } };

  afterEach(() => Promise.all([a.host.heal(), b.host.heal()]));

  beforeAll(async () => {
    const example = readFileSync("examples/stacks/Pulumi.haproxy.yaml", "utf8");
    const { config } = parse(await withLocalHaproxy(example)) as {
      config: { "serf:groups": typeof groups };
    };
    groups = config["serf:groups"];
    for (const { workload } of Object.values(groups))
      Object.assign(workload, { advertisePort: true });
    for (const machine of [a, b]) await useLocalBaseImages(machine.project);
  });

  test("a peer that is down does not block `up`, and `up`, `status` and `drift` say that it is unreachable", async () => {
    b.configure(configOf(b));
    await b.setKey(key);
    const unreachable = `The peer ${a.peer} is unreachable (connection refused)`;
    expect(await b.project.succeed("start")).toContain(unreachable);
    expect(await b.project.exit(1, "status")).toContain(unreachable);
    expect(JSON.parse(await b.project.exit(1, "drift", "--json"))).toEqual([
      {
        what: `peer ${a.peer}`,
        declared: "joined",
        found: "unreachable: connection refused",
        side: "membership",
      },
    ]);
  });

  test("the stacks find each other without another `up`, and a plain agent is a full member", async () => {
    a.configure(configOf(a));
    await a.setKey(key);
    await a.project.succeed("start");
    await laptop.start(a, { encrypt_key: key, start_join: [a.peer] });
    await expectWhole();
    for (const serf of [
      (...args: string[]) => laptop.serf(...args),
      a.serf.bind(a, "web-1"),
      b.serf.bind(b, "seed"),
    ]) {
      await expect
        .poll(() => serf("reachability").catch(String), soon)
        .toContain("Successfully contacted all live nodes");
    }
  });

  test("events and queries from each host reach all members", async () => {
    const since = new Date(Date.now() - 1000);
    await a.project.succeed("event", "from-a");
    await b.project.succeed("event", "from-b");
    await laptop.serf("event", "from-laptop");
    const received = async () => {
      const log = (await a.logs(since)) + (await b.logs(since)) + laptop.logs(since);
      return ["a", "b", "laptop"].map(
        (from) => log.split(`Received event: user-event: from-${from}`).length - 1,
      );
    };
    await expect.poll(received, soon).toEqual([11, 11, 11]);
    // The host agents have no handlers.
    for (const machine of [a, b]) await machine.project.succeed("query", "load", "--expect", "all");
    expect(await laptop.serf("query", "load")).toMatch(/Total Acks: 11\s+Total Responses: 9/);
  });

  test("both load balancers use all four servers", async () => {
    for (const machine of [a, b]) {
      await expect.poll(() => serversOf(machine), soon).toEqual(serversAt(a, b));
      const balancer = (await at(machine)).find(({ tags }) => tags["role"] === "lb")!;
      const request = () =>
        fetch(`http://${balancer.tags["endpoint"]!}`, { headers: { connection: "close" } });
      const answers = async () => {
        const texts = [];
        while (texts.length < 8) texts.push((await (await request()).text()).trim());
        return texts.sort();
      };
      // The servers of both stacks have the same host names.
      await expect
        .poll(answers, soon)
        .toEqual([1, 1, 1, 1, 2, 2, 2, 2].map((index) => `Hello from web-${index}`));
    }
  });

  test("the commands and outputs say which members belong to the stack, and nothing has drifted", async () => {
    const listed = JSON.parse(await b.project.succeed("members", "--json")) as {
      address: string;
      isOwn: boolean;
    }[];
    expect(listed.filter(({ isOwn }) => isOwn).map(({ address }) => address)).toEqual(
      Array(5).fill(b.address),
    );
    expect(listed).toHaveLength(11);
    const status = await b.project.succeed("status");
    expect(status).toMatch(new RegExp(`NOT OF THIS STACK[^]*${a.address} +5 of 5`));
    const outputs = JSON.parse(
      await b.project.succeed("pulumi", "stack", "output", "--json", "--stack", stack),
    ) as object;
    expect(outputs).toMatchObject({
      seed: { endpoint: b.peer },
      host: { address: b.address, endpoint: `${b.address}:25001` },
      joiners: [25_002, 25_004, 25_006].map((port) => ({ endpoint: `${b.address}:${port}` })),
      members: expect.arrayContaining(await at(b)) as unknown,
    });
    await b.project.succeed("drift");
    expect(await b.project.succeed("preview", "--summary")).toContain("Nothing changes.");
  });

  test.each([
    ["a", a, b],
    ["b", b, a],
  ])(
    "when %s is cut off, the other load balancer drops its servers within 15 s, and takes them back",
    async (_, cut, other) => {
      await cut.host.cut();
      const [start, since] = [performance.now(), new Date()];
      await expect
        .poll(() => serversInUse(other, since), { ...soon, interval: 250 })
        .toEqual(serversAt(other));
      const seconds = (performance.now() - start) / 1000;
      process.stderr.write(`Servers dropped after ${seconds.toFixed(1)} s\n`);
      for (const machine of [a, b])
        await expect.poll(() => serversOf(machine), soon).toEqual(serversAt(machine));
      await cut.host.heal();
      for (const machine of [a, b])
        await expect.poll(() => serversOf(machine), soon).toEqual(serversAt(a, b));
      await expectWhole();
      expect(seconds).toBeLessThanOrEqual(15);
    },
  );

  test("a firewall that passes only TCP is reported, although no member fails", async () => {
    const rule = ["PREROUTING", "--table", "raw", "-i", "eth0", "-p", "udp", "-j", "DROP"];
    await b.host.run("iptables", ["--insert", ...rule]);
    try {
      expect(await a.project.exit(1, "status")).toMatch(
        new RegExp(`Members at ${b.address} .* no acknowledgement .* must pass UDP`),
      );
    } finally {
      await b.host.run("iptables", ["--delete", ...rule]);
    }
    await expectWhole();
    await a.project.succeed("status");
  });

  test("a killed server does not take the other one on its machine with it", async () => {
    await a.docker("kill", `serf-${stack}-web-1`);
    const rest = serversAt(a, b).slice(1);
    for (const machine of [a, b]) await expect.poll(() => serversOf(machine), soon).toEqual(rest);
    await a.docker("start", `serf-${stack}-web-1`);
    await expectWhole();
  });

  test("an `up` during a partition neither waits for the other stack's members nor prunes them", async () => {
    await a.host.cut();
    await expect.poll(async () => census(await b.members())[`${a.address} failed`], soon).toBe(5);
    expect(await b.deploy({ ...configOf(b), tags: { zone: "b" } })).toContain(
      `The peer ${a.peer} is unreachable`,
    );
    expect(census(await b.members())).toEqual({
      ...whole,
      [`${a.address} alive`]: undefined,
      [`${a.address} failed`]: 5,
    });
    await a.host.heal();
    await expectWhole();
  });

  test.each([
    ["a", a, b],
    ["b", b, a],
  ])(
    "a rolling change and a restart of the engine of %s keep its ports, and no other member is suspected",
    async (_, changed, other) => {
      const [before, others] = [await at(changed), [...(await at(other)), ...(await at(laptop))]];
      const ids = () => changed.docker("ps", "--quiet").then((text) => text.trim().split("\n"));
      const previousIds = await ids();
      // The members that were healed a moment ago may still refute.
      await pause(5000);
      const since = new Date();
      await changed.deploy({ ...configOf(changed), ...rolled });
      expect((await ids()).filter((id) => previousIds.includes(id))).toEqual([]);
      await expectWhole();
      await changed.stopEngine();
      await changed.startEngine();
      await expectWhole();
      const identity = ({ name, port }: { name: string; port?: number }) => `${name} ${port!}`;
      expect((await at(changed)).map(identity)).toEqual(before.map(identity));
      await expect
        .poll(() => changed.serf("web-1", "reachability").catch(String), soon)
        .toContain("Successfully");
      const log = (await changed.logs(since)) + (await other.logs(since)) + laptop.logs(since);
      expect(log).toContain("EventMemberJoin");
      expect(suspicions(log, others)).toEqual([]);
    },
  );

  test("at 5 % packet loss, no request fails while servers with hostile tags are rolled, and scale to six and to one", async () => {
    const balancers = (await laptop.members()).filter(({ tags }) => tags["role"] === "lb");
    const clients = balancers.map(({ tags }) => tags["endpoint"]!);
    const workload = { ...groups.web.workload, command: hostileWeb.command };
    const scaleTo = async (count: number) => {
      const web = { count, tags: hostileWeb.tags, workload };
      await a.deploy({ ...configOf(a), ...rolled, groups: { ...groups, web } });
      const own = (await at(a)).filter(({ tags }) => tags["role"] === "web");
      const servers = [...own.map(({ tags }) => tags["endpoint"]), ...serversAt(b)].sort();
      expect(servers).toHaveLength(count + 2);
      for (const machine of [a, b])
        await expect.poll(() => serversOf(machine), soon).toEqual(servers);
    };
    const loss = (action: string) => Promise.all([dropFrom(a, b, action), dropFrom(b, a, action)]);
    await loss("--insert");
    try {
      expect(await failuresDuring(clients, () => scaleTo(6).then(() => scaleTo(1)))).toEqual([]);
      const rules = await b.host.run("iptables", [
        "--table",
        "raw",
        "--list",
        "--verbose",
        "--numeric",
      ]);
      expect(rules).toMatch(/^ *[1-9].* DROP .*statistic/m);
    } finally {
      await loss("--delete");
    }
  });

  test("a destroy leaves its members as left, and the other stack previews no change", async () => {
    await a.project.succeed("stop", "--yes");
    const rest = { ...whole, [`${a.address} alive`]: undefined };
    await expect
      .poll(async () => census(await laptop.members()), soon)
      .toEqual({ ...rest, [`${a.address} left`]: 9 });
    expect(alive(await b.members())).toEqual(rest);
    await b.project.expectNoChange(stack);
  });
});
