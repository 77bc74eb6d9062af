import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import { census, type Machine, machines, stack } from "./machines.ts";

// The tests run in order. Those of docker/member have the other kinds of contact.

describeUnless(whyHostsUnavailable(), "the first contact of two running stacks", () => {
  const { a, b } = machines(15);
  const members = ["seed", "web-1", "host"];
  const soon = { timeout: 60_000, interval: 500 };
  let config = {};

  const send = (machine: Machine, member: string, name: string) =>
    machine.serf(member, "event", "-coalesce=false", name);

  async function expectEvents(machine: Machine, names: string[]): Promise<void> {
    const script = 'touch "$SERF_DATA/events"; sort "$SERF_DATA/events"';
    for (const member of members) {
      const read = () => machine.docker("exec", `serf-${stack}-${member}`, "sh", "-c", script);
      await expect.poll(read, soon).toBe(`${names.toSorted().join("\n")}\n`);
    }
  }

  /** Also makes each member sync its state with the other side, which Serf does only twice a minute. */
  async function expectWhole(): Promise<void> {
    const whole = { [`${a.address} alive`]: 3, [`${b.address} alive`]: 3 };
    for (const member of members) {
      for (const machine of [a, b])
        await expect.poll(async () => census(await machine.members(member)), soon).toEqual(whole);
    }
    for (const member of members) {
      await a.serf(member, "join", "-replay", b.peer);
      await b.serf(member, "join", "-replay", a.peer);
    }
  }

  beforeAll(async () => {
    const workload = { image: await busyboxImage(), command: ["sleep", "3600"], user: "1000" };
    config = {
      groups: { web: { count: 1, workload } },
      hostAgentIn: "container",
      handlerFolder: "./handlers",
      handlers: { note: "user" },
    };
    const key = newKey();
    for (const machine of [a, b]) {
      mkdirSync(machine.project.path("handlers"));
      const script = '#!/bin/sh\necho "$SERF_USER_EVENT" >> "$SERF_DATA/events"\n';
      writeFileSync(machine.project.path("handlers/note"), script, { mode: 0o755 });
      machine.configure(config);
      await machine.setKey(key);
    }
    const declared = (name: string) => ({ ...config, events: [{ name }] });
    await Promise.all([a.deploy(declared("a-deployed")), b.deploy(declared("b-deployed"))]);
  });

  test("one name for all machines joins them, and no handler runs the other side's past events", async () => {
    await send(a, "web-1", "a-before");
    await send(b, "host", "b-before");
    const name = "cluster.example:25000";
    // In place of a name server. The third machine is down.
    const down = a.address.replace(/\d+$/, "99");
    await b.shell(`
      file=$(docker inspect --format '{{.HostsPath}}' serf-${stack}-seed)
      printf '%s cluster.example\\n' ${b.address} ${a.address} ${down} >> "$file"`);
    const output = await b.deploy({ ...config, peers: [name] });
    expect(output).toContain(`peers adds ${name}. If the two sides have never met`);
    expect(output).toContain(`The peer ${name} at ${down} is unreachable`);
    expect(output).not.toContain(`at ${a.address}`);
    await expectWhole();
    await send(a, "host", "a-after");
    await send(b, "web-1", "b-after");
    await expectEvents(a, ["a-deployed", "a-before", "a-after", "b-after"]);
    await expectEvents(b, ["b-deployed", "b-before", "a-after", "b-after"]);
  });

  test("members that were cut off and forced to leave return, and both sides get the events that they missed", async () => {
    await b.host.cut();
    await expect.poll(async () => census(await a.members())[`${b.address} failed`], soon).toBe(3);
    await send(a, "seed", "a-apart");
    await send(b, "seed", "b-apart");
    const lost = (await a.members()).filter(({ status }) => status === "failed");
    for (const { name } of lost) await a.serf("seed", "force-leave", name);
    await b.host.heal();
    await expectWhole();
    const shared = ["a-after", "b-after", "a-apart", "b-apart"];
    await expectEvents(a, ["a-deployed", "a-before", ...shared]);
    await expectEvents(b, ["b-deployed", "b-before", ...shared]);
    await expectWhole();
    await a.project.succeed("status");
    expect(await b.project.succeed("preview")).not.toContain("peers adds");
  });
});
