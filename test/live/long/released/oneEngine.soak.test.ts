import { beforeAll, describe, expect, test } from "vitest";
import { onOneEngine } from "../../quick/released/stacks.ts";
import { containersOf, remainsOf, membersIn } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// A stack deployed by the first released version keeps working with the current version, in the same clone. quick/released
// previews a stack for each setting; here the independent settings share stacks. The tests run in order.

const cases = [
  ["e2e-released-ip", { ...onOneEngine["released-groups"], maxUnavailable: "all", events: [] }],
  ["e2e-released-dns", { ...onOneEngine["released-container"], join: "dns" }],
  ["e2e-released-gateway", { ...onOneEngine["released-data"], join: "gateway" }],
] as const;

describe.each(cases)("%s", (stack, config) => {
  beforeAll(() => installReleasedTools(), installTimeout);

  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 600_000 });

  beforeAll(async () => {
    await checkOutReleased(project);
    await project.succeed("start", "--stack", stack);
    updateWithImage(project);
  });

  /** The IDs of the stack's containers, and the process of its host agent. */
  const running = async () => ({
    containers: await containersOf(stack),
    hostAgent: project.hostAgentPid(stack),
  });
  const members = async () =>
    (await membersIn(`serf-${stack}-seed`)).toSorted((a, b) => a.name.localeCompare(b.name));

  test("keeps its members' names, addresses and tags in the upgrade", async () => {
    const before = await members();
    await project.succeed("start", "--stack", stack);
    expect(await members()).toEqual(before);
  });

  test("keeps its containers when a joiner is added, and when the key rotates", async () => {
    const before = await running();
    const joiner = `serf-${stack}-joiner-${config.joiners + 1}`;
    project.configure(stack, { ...config, joiners: config.joiners + 1 });
    await project.succeed("start", "--stack", stack);
    const after = await running();
    expect(after).toEqual({
      containers: { ...before.containers, [joiner]: after.containers[joiner] },
      hostAgent: before.hostAgent,
    });
    expect(after.containers[joiner]).toMatch(/^[0-9a-f]{64}$/);

    const output = await project.succeed("rotateKey", "--stack", stack);
    expect(output).toContain("The gossip key has rotated; every member uses the new one.");
    expect(await running()).toEqual(after);
  });

  test("leaves nothing but retained data when it is stopped", async () => {
    await project.succeed("stop", "--yes", "--stack", stack);
    const kept = "retainData" in config ? [`volume serf-${stack}-data`] : [];
    expect(await remainsOf(stack)).toEqual(kept);
  });
});
