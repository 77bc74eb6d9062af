import { afterAll, beforeAll, expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";
import { FaultyManager } from "./faultyManager.ts";

const stack = "e2e-reading";

describeUnless(whyHostsUnavailable(), "a manager that fails to respond", () => {
  let manager: FaultyManager;
  afterAll(() => manager.stop());
  const { bed, project, onBed } = stackOnBed(stack, { engines: 1, managers: 1 });

  beforeAll(async () => {
    manager = await FaultyManager.start(bed.manager);
    configure(1);
    await project.succeed("start", "--stack", stack);
  });

  function configure(joiners: number): void {
    const { dockerHost } = manager;
    project.configure(stack, { ...bed.serviceSettings, dockerHost, joiners });
  }

  test("for a secret that is in use replaces no member's task", async () => {
    const before = await onBed.idsOn(bed.manager);
    expect(before).toHaveLength(3);
    manager.isFailing = true;
    // Pulumi itself considers the secrets removed.
    const refreshed = ["preview", "--refresh", "--stack", stack];
    expect(await project.succeed("pulumi", ...refreshed)).toMatch(/secrets-keyring +create/);
    configure(2);
    await project.succeed("start", "--stack", stack);
    manager.isFailing = false;
    expect(await onBed.idsOn(bed.manager)).toEqual(expect.arrayContaining(before));
    expect(await onBed.count()).toEqual({ seed: 1, host: 1, joiner: 2 });
  });

  test("also replaces no task in the first start after switching to another manager", async () => {
    const before = await onBed.idsOn(bed.manager);
    const other = await FaultyManager.start(bed.manager);
    manager.stop();
    manager = other;
    manager.isFailing = true;
    configure(3);
    await project.succeed("start", "--stack", stack);
    manager.isFailing = false;
    expect(await onBed.idsOn(bed.manager)).toEqual(expect.arrayContaining(before));
    expect(await onBed.count()).toEqual({ seed: 1, host: 1, joiner: 3 });
  });

  test("for anything does not keep the stack from being removed", async () => {
    manager.isFailing = true;
    await project.succeed("stop", "--stack", stack);
    manager.isFailing = false;
    expect(await onBed.remainsOn(bed.manager)).toBe("");
    expect(await bed.manager.docker(["secret", "ls", "--quiet"])).toBe("");
  });
});
