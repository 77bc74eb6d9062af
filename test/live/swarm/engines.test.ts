import { beforeAll, expect, onTestFinished, test } from "vitest";
import { portsLabel } from "../../../lib/naming/labels.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import type { BedEngine } from "./bed/bedEngine.ts";
import { stackOnBed } from "./bedStack.ts";

// The tests run in order on one stack, whose containers run on a bed of three engines.

const stack = "e2e-engines";
const labelsOf = ["hdd", "ssd", "ssd"];

describeUnless(whyHostsUnavailable(), "a stack of containers on three engines", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 3, managers: 1 });

  beforeAll(async () => {
    configure({});
    // Shows in the log of a run that fails here.
    console.log(await project.succeed("start", "--stack", stack));
  });

  function configure(more: Readonly<Record<string, unknown>>, count = 3): void {
    const engines = bed.engineSettings
      .slice(0, count)
      .map((engine, index) => ({ ...engine, labels: { disk: labelsOf[index]! } }));
    project.configure(stack, {
      ...bed.registrySettings,
      engines,
      convergenceTimeout: 120,
      metrics: { port: 9746, address: bed.engines[0]!.address },
      joiners: 4,
      groups: { web: { count: 2, tags: { rack: "a7" }, on: { disk: "ssd" } } },
      ...more,
    });
  }

  /** The stack's containers on an engine, by name, with their IDs. */
  async function containersOn(engine: BedEngine): Promise<Record<string, string>> {
    const list = await engine.docker([
      ...["ps", "--all", "--no-trunc", "--filter", `label=serf.stack=${stack}`],
      ...["--format", "{{.Names}} {{.ID}}"],
    ]);
    const lines = list.split("\n").filter(Boolean);
    return Object.fromEntries(lines.map((line) => line.split(" ") as [string, string]));
  }

  /** Appends a blank to a file in the volume with the configurations of an engine, and returns its content. */
  async function editVolume(engine: BedEngine, file: string): Promise<string> {
    const [image] = (
      await engine.docker(["ps", "--filter", `label=serf.stack=${stack}`, "--format", "{{.Image}}"])
    ).split("\n");
    return await engine.docker([
      ...["run", "--rm", "--user", "root", "--entrypoint", "sh"],
      ...["--volume", `serf-${stack}-config-c:/config`, image!],
      ...["-c", `echo >> ${file} && cat ${file}`],
    ]);
  }

  /** The stack's Docker objects on an engine, including images. */
  async function everythingOn(engine: BedEngine): Promise<string> {
    const images = ["image", "ls", "--digests", "--filter", `label=serf.stack=${stack}`];
    const list = [...images, "--format", "{{.Repository}}:{{.Tag}}@{{.Digest}}"];
    return `${await onBed.remainsOn(engine)}${await engine.docker(list)}`;
  }

  const whole = { seed: 1, host: 3, joiner: 4, web: 2 };

  test("start returns when the cluster has formed on all engines", async () => {
    expect(await onBed.count()).toEqual(whole);
    const [a, b, c] = await Promise.all(bed.engines.map(containersOn));
    const name = (what: string) => `serf-${stack}-${what}`;
    expect(Object.keys(a!)).toContain(name("seed"));
    expect(Object.keys(a!)).toContain(name("host-a"));
    expect(Object.keys(a!).filter((item) => item.includes("-web-"))).toEqual([]);
    expect(Object.keys(b!)).toContain(name("web-1"));
    expect(Object.keys(c!)).toContain(name("web-2"));
    const joiners = [a!, b!, c!].map(
      (all) => Object.keys(all).filter((item) => item.includes("-joiner-")).length,
    );
    expect(joiners.toSorted()).toEqual([1, 1, 2]);
  });

  test("the first engine's host has the metrics of all members", async () => {
    const text = await (await fetch(`http://${bed.engines[0]!.address}:9746/metrics`)).text();
    expect(text.match(/^serf_member_ready\S+ 1$/gm)).toHaveLength(10);
  });

  test("the cluster looks the same from another engine", async () => {
    const seen = await bed.engines[2]!.docker([
      ...["exec", `serf-${stack}-host-c`, "serf", "members", "-status=alive"],
    ]);
    expect(seen.trim().split("\n")).toHaveLength(10);
  });

  test("a second preview changes nothing, also after a refresh, although another stack records the same ports", async () => {
    const manager = bed.engines[0]!;
    const list = ["volume", "ls", `--filter=label=${portsLabel}`];
    const ports = await manager.docker([...list, `--format={{.Label "${portsLabel}"}}`]);
    expect(ports).toMatch(/^\d+,\d+\n$/);
    await manager.docker(["volume", "create", `--label=${portsLabel}=${ports.trim()}`, "other"]);
    onTestFinished(async () => {
      await manager.docker(["volume", "rm", "other"]);
    });
    await onBed.expectNothingDiffers();
  });

  test("outputs, events and queries are as on one engine", async () => {
    const printed = await project.succeed("pulumi", "stack", "output", "--json", "--stack", stack);
    const outputs = JSON.parse(printed) as Record<string, unknown>;
    expect(outputs["joiners"]).toHaveLength(6);
    expect(outputs["seed"]).toMatchObject({ name: `serf-${stack}-seed` });
    expect(await project.succeed("query", "--stack", stack, "load")).toContain("10 of 10");
    await project.succeed("event", "--stack", stack, "deploy", "v2");
    const results = await project.exit(1, "event", "--stack", stack, "unhandled", "--wait");
    expect(results).toContain("Members: 10, no handler: 10.");
  });

  test("scaling and a key rotation touch no other member, and members that are scaled down leave", async () => {
    const before = await Promise.all(bed.engines.map(containersOn));
    configure({ joiners: 7, keyRotation: 1 });
    await onBed.up({ ...whole, joiner: 7 });
    expect(await onBed.keysSeenOn(bed.engines[1]!)).toEqual(["[13/13]"]);
    configure({ keyRotation: 1 });
    await onBed.up(whole);
    expect(await Promise.all(bed.engines.map(containersOn))).toEqual(before);
  });

  test("an edited configuration and a removed container show as drift, and are repaired", async () => {
    const container = `serf-${stack}-host-c`;
    const read = () =>
      bed.engines[2]!.docker(["exec", container, "cat", "/etc/serf/config/host.json"]);
    const before = await read();
    expect(await editVolume(bed.engines[2]!, "/config/host.json")).not.toBe(before);
    expect((await project.run("drift", "--stack", stack)).code).toBe(1);
    await bed.engines[1]!.docker(["rm", "--force", `serf-${stack}-web-1`]);
    expect(await project.exit(1, "drift", "--stack", stack, "--json")).toContain(
      `container serf-${stack}-web-1`,
    );
    await onBed.up(whole);
    expect(await read()).toBe(before);
  });

  test("members are replaced one at a time, over all engines", async () => {
    configure({ keyRotation: 1, maxUnavailable: 1, limits: { memory: 96 } });
    const fewestAlive = onBed.watch();
    await project.succeed("start", "--stack", stack);
    expect(await fewestAlive()).toBe(9);
    expect(await onBed.count()).toEqual(whole);
  });

  test("an engine that is killed brings its members back, with their names and addresses", async () => {
    const addresses = async () =>
      Object.fromEntries((await onBed.members()).map(({ name, address }) => [name, address]));
    const before = await addresses();
    // Docker itself sometimes leaves one of them stopped. This `up` also resets `limits`, which replaces all members at once.
    configure({ keyRotation: 1, startAfterPowerLoss: true });
    await onBed.up(whole);
    await bed.engines[2]!.host.kill();
    expect(await project.refuse("start", "--stack", stack)).toMatch(
      /The engine c is tcp:.*, but no Docker engine answers there/,
    );
    await bed.engines[2]!.restart();
    await onBed.recovers("engineBack", whole);
    expect(await addresses()).toEqual(before);
  });

  test("an engine that is cut off for a minute rejoins the same cluster", async () => {
    await bed.engines[2]!.host.cut();
    await new Promise((resolve) => setTimeout(resolve, 60_000));
    await bed.engines[2]!.host.heal();
    await onBed.recovers("engineCutOff", whole);
  });

  test("the members of a removed engine move to the others", async () => {
    const smaller = { seed: 1, host: 2, joiner: 4, web: 2 };
    configure({ keyRotation: 1 }, 2);
    await onBed.up(smaller);
    // Docker itself removes the overlay network from the engine, after its last container.
    await expect.poll(() => everythingOn(bed.engines[2]!), { timeout: 15_000 }).toBe("");
    await onBed.expectNoChange();
    configure({ keyRotation: 1 });
    await onBed.up(whole);
  });

  test("a permanently lost engine can be dropped", async () => {
    await bed.engines[2]!.host.kill();
    configure({ keyRotation: 1 }, 2);
    const output = await project.refuse("start", "--stack", stack);
    const advice = /`npm run pulumi -- (state delete [^`]*)`/.exec(output)?.[1];
    await project.succeed("pulumi", ...advice!.split(" "));
    await bed.manager.docker(["node", "rm", "--force", bed.engines[2]!.name]);
    await onBed.up({ seed: 1, host: 2, joiner: 4, web: 2 });
    await onBed.expectNoChange();
  });

  test("stop leaves nothing on any of its engines", async () => {
    await project.succeed("stop", "--stack", stack, "--yes");
    const engines = bed.engines.slice(0, 2);
    expect(await Promise.all(engines.map(everythingOn))).toEqual(["", ""]);
  });
});
