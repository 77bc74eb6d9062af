import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import type { BedEngine } from "./bed/bedEngine.ts";
import { stackOnBed } from "./bedStack.ts";

// The tests run in order on one stack, whose services run on a bed of three engines.

const stack = "e2e-swarm";

describeUnless(whyHostsUnavailable(), "a stack of services on three engines", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 3, managers: 1 });

  beforeAll(async () => {
    configure({});
    // Shows in the log of a run that fails here.
    console.log(await project.succeed("start", "--stack", stack));
  });

  function configure(more: Readonly<Record<string, unknown>>): void {
    project.configure(stack, {
      ...bed.serviceSettings,
      joiners: 4,
      groups: { web: { count: 2, tags: { rack: "a7" } } },
      ...more,
    });
  }

  const whole = { seed: 1, host: 3, joiner: 4, web: 2 };
  const larger = { ...whole, joiner: 7 };

  test("start returns when the cluster has formed on all nodes", async () => {
    expect(await onBed.count()).toEqual(whole);
    const found = await onBed.members();
    expect(new Set(found.map(({ tags }) => tags["host"]))).toEqual(
      new Set(bed.engines.map(({ name }) => name)),
    );
    const slots = found.filter(({ tags }) => tags["rack"] === "a7").map(({ tags }) => tags["slot"]);
    expect(slots.sort()).toEqual(["1", "2"]);
  });

  test("the cluster looks the same from another node", async () => {
    const other = bed.engines[2]!;
    const [id] = await onBed.idsOn(other);
    const seen = await other.docker(["exec", id!, "serf", "members", "-status=alive"]);
    expect(seen.trim().split("\n")).toHaveLength(10);
  });

  test("a second preview changes nothing, also after a refresh", async () => {
    await onBed.expectNothingDiffers();
  });

  test("outputs, events and queries are as on one engine", async () => {
    const printed = await project.succeed("pulumi", "stack", "output", "--json", "--stack", stack);
    const outputs = JSON.parse(printed) as Record<string, unknown>;
    expect(outputs["joiners"]).toHaveLength(6);
    expect(outputs["seed"]).toMatchObject({ name: expect.stringMatching(/-seed\.1\./) as string });
    expect(await project.succeed("query", "--stack", stack, "load")).toContain("10 of 10");
    await project.succeed("event", "--stack", stack, "deploy", "v2");
    const results = await project.exit(1, "event", "--stack", stack, "unhandled", "--wait");
    expect(results).toContain("Members: 10, no handler: 10.");
  });

  test("what was removed from the Swarm shows as drift, and is created again", async () => {
    await bed.manager.docker(["service", "rm", `serf-${stack}-web`]);
    expect((await project.run("drift", "--stack", stack)).code).toBe(1);
    await onBed.up(whole);
  });

  test("a saved plan creates a removed service again", async () => {
    await bed.manager.docker(["service", "rm", `serf-${stack}-web`]);
    await project.succeed("preview", "--stack", stack, "--save-plan", "plan.json");
    await project.succeed("start", "--stack", stack, "--plan", "plan.json");
    expect(await onBed.count()).toMatchObject(whole);
  });

  test("scaling up restarts nothing, and counts the tasks that a paused node keeps", async () => {
    const become = (availability: string) =>
      bed.manager.docker(["node", "update", "--availability", availability, bed.engines[2]!.name]);
    const before = (await onBed.members()).filter(({ status }) => status === "alive");
    await become("pause");
    configure({ joiners: larger.joiner });
    await onBed.up(larger);
    await become("active");
    const after = new Set((await onBed.members()).map(({ name }) => name));
    expect(before.filter(({ name }) => !after.has(name))).toEqual([]);
  });

  test("a group runs on the nodes with its labels, and moves with them", async () => {
    const on = { groups: { web: { count: 2, tags: { rack: "a7" }, on: { disk: "ssd" } } } };
    const label = (option: string, { name }: BedEngine) =>
      bed.manager.docker(["node", "update", ...option.split(" "), name]);
    const hostsOfWeb = async () =>
      (await onBed.members())
        .filter(({ status, tags }) => status === "alive" && tags["role"] === "web")
        .map(({ tags }) => tags["host"]);
    const [, second, third] = bed.engines as [BedEngine, BedEngine, BedEngine];

    configure({ ...on, joiners: larger.joiner });
    await label("--label-add disk=ssd", second);
    await project.succeed("start", "--stack", stack);
    expect(await hostsOfWeb()).toEqual([second.name, second.name]);
    const refreshed = ["preview", "--refresh", "--stack", stack];
    expect(await project.succeed("pulumi", ...refreshed)).toMatch(/Resources:\s+\d+ unchanged/);

    await label("--label-add disk=ssd", third);
    await label("--label-rm disk", second);
    await vi.waitFor(
      async () => {
        expect(await onBed.count()).toMatchObject(larger);
        expect(await hostsOfWeb()).toEqual([third.name, third.name]);
      },
      { timeout: 60_000, interval: 3000 },
    );
  });

  test("members that are scaled down leave, and a group can give up its labels", async () => {
    configure({});
    await onBed.up(whole);
  });

  test("a service that was updated by hand with --force is left as it is", async () => {
    const names = async () => (await onBed.members()).map(({ name }) => name).sort();
    const before = await names();
    await bed.manager.docker(["service", "update", "--force", "--detach", `serf-${stack}-web`]);
    await vi.waitFor(
      async () => {
        expect(await onBed.count()).toEqual(whole);
        expect(await names()).not.toEqual(before);
      },
      { timeout: 60_000, interval: 3000 },
    );
    const forced = await names();
    await project.succeed("start", "--stack", stack);
    expect(await names()).toEqual(forced);
  });

  test("a split cluster shows as drift, and the next start merges it", async () => {
    const joiners = async () =>
      (await onBed.members())
        .filter(({ status }) => status === "alive")
        .filter(({ tags }) => tags["role"] === "joiner" || tags["role"] === "web")
        .map(({ name }) => name)
        .sort();
    const before = await joiners();
    // Their new tasks find each other, but no member that knows the joiners.
    await onBed.kill(bed.engines, ["seed", "host"]);
    await onBed.becomes({ seed: 1, host: 3 }, 60);
    const drift = await project.run("drift", "--stack", stack, "--json");
    expect(drift.output).toContain(before[0]);
    expect(drift.code).toBe(1);
    await onBed.up(whole);
    expect(await joiners()).toEqual(before);
    // Also for the two tests before this one: no `up` since has replaced the service of web.
    await onBed.expectNoChange();
  });

  test.each([
    [
      "an image that does not work",
      "docker/member/task.go",
      "return runAgent(",
      'fmt.Fprintln(os.Stderr, "does not work")\nos.Exit(3)\nreturn runAgent(',
    ],
    ["a configuration that Serf refuses", "lib/serf/config.ts", "retry_join:", "no_such_key:"],
  ])("%s is rolled back, and the next good one is deployed", async (_, file, text, bad) => {
    const before = (await onBed.members()).length;
    const good = project.read(file);
    // A failure here must not break the later tests too.
    onTestFinished(() => project.write(file, good));
    project.write(file, good.replace(text, bad));
    const output = await project.refuse("start", "--stack", stack);
    expect(output).toContain("Swarm has refused the change");
    expect(output).toMatch(/does not work|no_such_key/);
    expect(await onBed.members()).toHaveLength(before);
    expect(await onBed.count()).toEqual(whole);
    const drift = await project.run("drift", "--stack", stack);
    expect(drift.code).toBe(1);
    project.write(file, good);
    await onBed.up(whole);
  });

  test("a lost node's members run elsewhere, and no stale member stays in the list", async () => {
    const [, second, third] = bed.engines as [BedEngine, BedEngine, BedEngine];
    const [onSecond, onThird] = [await onBed.idsOn(second), await onBed.idsOn(third)];
    const lost = onSecond.length > onThird.length ? second : third;
    // Except for the host agent, which does not move.
    expect(Math.max(onSecond.length, onThird.length)).toBeGreaterThan(1);
    await lost.host.kill();
    // The lost node's host agent fails and stays in the list: nothing replaces it.
    const elsewhere = { seed: 1, host: 2, joiner: 4, web: 2, failed: 1 };
    await onBed.recovers("nodeKilled", elsewhere);
    await lost.restart();
    await onBed.recovers("nodeBack", whole);
  });

  test("a node that is cut off and reconnected results in one cluster without duplicates", async () => {
    const cut = bed.engines[2]!;
    await cut.host.cut();
    await onBed.becomes({ seed: 1, host: 2, joiner: 4, web: 2, failed: 1 }, 180);
    await cut.host.heal();
    await onBed.recovers("nodeCutOff", whole);
    await project.succeed("start", "--stack", stack);
    await onBed.expectNoChange();
  });

  test("stop leaves nothing on any node", async () => {
    const output = await project.succeed("stop", "--stack", stack);
    expect(output).not.toContain("the state does not have");
    for (const engine of bed.engines) expect(await onBed.remainsOn(engine)).toBe("");
    for (const kind of ["service", "secret", "config"]) {
      expect(await bed.manager.docker([kind, "ls", "--quiet"])).toBe("");
    }
  });
});
