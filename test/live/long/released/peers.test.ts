import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { describeUnless } from "../../support/describeUnless.ts";
import { askEveryMember } from "../../support/gossip.ts";
import { whyHostsUnavailable } from "../../support/hosts/site.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithEventRollouts,
  releasedWithWorkloads,
  updateWithImage,
} from "../../support/released.ts";
import { census, type Machine, machines, stack } from "../peers/machines.ts";

// The tests run in order.

/** The oldest release with peers, and the newest, whose members have a position in the events. */
const releases = {
  "0.3.0": releasedWithWorkloads,
  "0.8.0": releasedWithEventRollouts,
};

for (const [version, commit] of Object.entries(releases)) {
  describeUnless(whyHostsUnavailable(), `two machines of ${version}, upgraded one at a time`, () =>
    testUpgrade(commit),
  );
}

function testUpgrade(commit: string): void {
  beforeAll(() => installReleasedTools(commit), installTimeout);

  const { a, b } = machines(13);
  const key = newKey();
  const soon = { timeout: 60_000, interval: 500 };
  const onBoth = <T>(work: (machine: Machine) => Promise<T>) => Promise.all([a, b].map(work));

  // `a` has the release's default host agent: a process in 0.3.0, and a container since.
  const configOf = (machine: Machine) => ({
    joiners: 1,
    maxUnavailable: 1,
    peers: [a.peer, b.peer],
    handlerFolder: "./handlers",
    handlers: { note: "user" },
    ...(machine === b && { hostAgentIn: "container" }),
  });
  const inContainers = [
    ...["joiner-1", "seed"].map((member) => ({ machine: a, member })),
    ...["host", "joiner-1", "seed"].map((member) => ({ machine: b, member })),
  ];

  /** All events so far. */
  const sent: string[] = [];
  let members: Awaited<ReturnType<Machine["members"]>> = [];

  function writeHandler({ project }: Machine): void {
    mkdirSync(project.path("handlers"));
    const script = '#!/bin/sh\necho "$SERF_USER_EVENT" >> "$SERF_DATA/events"\n';
    writeFileSync(project.path("handlers/note"), script, { mode: 0o755 });
  }

  /** The IDs of the running containers, by name. */
  async function containersOf(machine: Machine): Promise<Record<string, string>> {
    const lines = (await machine.docker("ps", "--format", "{{.Names}} {{.ID}}")).trim().split("\n");
    return Object.fromEntries(lines.map((line) => line.split(" ") as [string, string]));
  }

  async function expectEachEventOnce(): Promise<void> {
    const script = 'touch "$SERF_DATA/events"; sort "$SERF_DATA/events"';
    for (const { machine, member } of inContainers) {
      const read = () => machine.docker("exec", `serf-${stack}-${member}`, "sh", "-c", script);
      await expect
        .poll(read, { ...soon, message: `${member} at ${machine.address}` })
        .toBe(`${sent.toSorted().join("\n")}\n`);
    }
  }

  /** Sends an event from every container. */
  async function sendEvents(phase: string): Promise<void> {
    for (const { machine, member } of inContainers) {
      const name = `${phase}-${machine.address}-${member}`;
      if (member === "seed") await machine.project.succeed("event", name);
      else await machine.serf(member, "event", "-coalesce=false", name);
      sent.push(name);
    }
    await expectEachEventOnce();
  }

  async function upgrade(machine: Machine, phase: string): Promise<void> {
    const before = await containersOf(machine);
    updateWithImage(machine.project);
    writeHandler(machine);
    // A declared event is the earliest one after the clock's leap.
    const output = await machine.deploy({ ...configOf(machine), events: [{ name: phase }] });
    sent.push(phase);
    expect.soft(output).not.toMatch(/peers adds|The peer /);
    const after = await containersOf(machine);
    expect.soft(Object.keys(after).toSorted()).toEqual(Object.keys(before).toSorted());
    for (const [name, id] of Object.entries(before)) expect.soft(after[name], name).not.toBe(id);
  }

  /** Each machine uses the commands of its own version. */
  async function expectOneCluster(phase: string): Promise<void> {
    for (const { machine, member } of inContainers)
      await expect.poll(() => machine.members(member), soon).toEqual(members);
    await sendEvents(phase);
    await onBoth(async (machine) => {
      expect.soft(await machine.serf("seed", "info")).toMatch(/event_time = \d{16}\n/);
      const keys = await askEveryMember(() => machine.serf("seed", "keys", "-list"));
      expect.soft(keys.match(/\S{43}=/g)).toEqual([key]);
      const answers = await askEveryMember(() =>
        machine.project.succeed("query", "load", "--expect", "all"),
      );
      for (const { name } of members.filter(({ tags }) => tags["role"] !== "host"))
        expect.soft(answers).toContain(name);
      expect.soft(await machine.project.succeed("status")).toContain("is healthy");
      await machine.project.expectNoChange(stack);
    });
    // A state sync offers past events again, and Serf starts one only twice a minute.
    for (const { machine, member } of inContainers)
      await machine.serf(member, "join", "-replay", a.peer, b.peer);
    // Handlers run in order, so these events come after any that was repeated.
    await sendEvents(`${phase}-synced`);
  }

  test("the release forms the cluster, and its handlers run events", async () => {
    await onBoth(async (machine) => {
      await checkOutReleased(machine.project, commit);
      writeHandler(machine);
      machine.configure(configOf(machine));
      await machine.setKey(key);
      await machine.project.succeed("start");
    });
    const whole = { [`${a.address} alive`]: 3, [`${b.address} alive`]: 3 };
    for (const { machine, member } of inContainers)
      await expect.poll(async () => census(await machine.members(member)), soon).toEqual(whole);
    members = await a.members();
    await sendEvents("released");
  });

  test("the first machine keeps its members, key and kind of host agent, and stays in one cluster with the release", async () => {
    await upgrade(a, "mixed");
    await expectOneCluster("mixed");
  });

  test("the second machine keeps its members, key and host container, and no handler has run an event twice", async () => {
    await upgrade(b, "upgraded");
    await expectOneCluster("upgraded");
  });
}
