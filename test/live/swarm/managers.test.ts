import { expect, test, vi } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import type { BedEngine } from "./bed/bedEngine.ts";
import { stackOnBed } from "./bedStack.ts";

// The tests run in order on one stack of services, on a Swarm with three managers.

const stack = "e2e-managers";
const tags = { rack: "a7" };

describeUnless(whyHostsUnavailable(), "a Swarm with three managers", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 3, managers: 3 });

  function configure(manager: BedEngine, more: Readonly<Record<string, unknown>> = {}): void {
    const { dockerHost } = manager;
    project.configure(stack, { ...bed.serviceSettings, dockerHost, joiners: 4, ...more });
  }

  test("members are replaced one at a time", async () => {
    const maxUnavailable = 1;
    configure(bed.manager, { maxUnavailable });
    await onBed.up({ seed: 1, host: 3, joiner: 4 });
    const fewestAlive = onBed.watch("joiner");
    configure(bed.manager, { maxUnavailable, tags });
    await project.succeed("start", "--stack", stack);
    expect(await fewestAlive()).toBe(3);
    const racks = (await onBed.members()).map((member) => member.tags["rack"]);
    expect(new Set(racks)).toEqual(new Set(["a7"]));
  });

  test("without the manager that the stack names, the error says what to do", async () => {
    await bed.manager.host.kill();
    const output = await project.refuse("start", "--stack", stack);
    expect(output).toMatch(/dockerHost of .* is tcp:.*, but no Docker engine answers there/);
    expect(output).toContain("Start that engine, or choose another.");
  });

  test("another manager takes over the same stack, and rotates the key", async () => {
    const [, other] = bed.engines as [BedEngine, BedEngine];
    configure(other, { tags, joiners: 6, keyRotation: 1 });
    // The state still names the lost manager.
    expect((await project.run("drift", "--stack", stack)).code).toBe(1);
    const output = await project.succeed("start", "--stack", stack);
    expect(output).toContain("The gossip key has rotated; every member uses the new one.");
    expect(await onBed.count()).toMatchObject({ seed: 1, host: 2, joiner: 6 });
    await onBed.expectNoChange();
  });

  test("without a leader nothing is changed, and the members keep running", async () => {
    const [, other, third] = bed.engines as [BedEngine, BedEngine, BedEngine];
    const members = await onBed.idsOn(other);
    await third.host.kill();
    // A leader that has lost the others notices it after some seconds.
    const list = () => other.docker(["node", "ls"]).catch(String);
    await expect.poll(list, { timeout: 60_000, interval: 1000 }).toContain("leader");
    for (const command of ["start", "stop"]) {
      expect(await project.refuse(command, "--stack", stack)).toContain(
        "The engine cannot say what its Swarm has, so nothing was changed",
      );
    }
    expect(await onBed.idsOn(other)).toEqual(members);
    await third.restart();
    const wanted = { seed: 1, host: 2, joiner: 6 };
    await expect
      .poll(() => onBed.count(), { timeout: 60_000, interval: 2000 })
      .toMatchObject(wanted);
    // Serf may still list the killed members as alive, while Swarm is replacing their tasks.
    await vi.waitFor(() => onBed.expectNoChange(), { timeout: 120_000, interval: 2000 });
  });

  test("the lost manager rejoins the same cluster", async () => {
    await bed.manager.restart();
    await onBed.recovers("managerBack", { seed: 1, host: 3, joiner: 6 }, bed.engines[1]);
    expect(await onBed.keysSeenOn(bed.manager)).toEqual(["[10/10]"]);
    // Through it again, while the state names the other one.
    configure(bed.manager, { tags, joiners: 6, keyRotation: 1 });
    await project.succeed("stop", "--stack", stack, "--yes");
    for (const engine of bed.engines) expect(await onBed.remainsOn(engine)).toBe("");
  });
});
