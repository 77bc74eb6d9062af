import { beforeAll, describe, expect, test } from "vitest";
import { onSwarm } from "../quick/released/stacks.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  updateWithImage,
} from "../support/released.ts";
import { projectWith } from "../support/stack.ts";
import { BedStack, bedOf } from "./bedStack.ts";

// A stack deployed by the released version keeps working with the current version, in the same clone. quick/released
// has its previews. The tests run in order.

const stacks = ["released-engines", "released-services"] as const;

beforeAll(() => installReleasedTools(), installTimeout);

describeUnless(whyHostsUnavailable(), "on two engines", () => {
  const bed = bedOf({ engines: 2, managers: 1 });

  describe.each(stacks)("%s", (stack) => {
    const project = projectWith({}, { timeout: 900_000 });
    const onBed = new BedStack(bed, project, stack);

    beforeAll(async () => {
      await checkOutReleased(project);
      project.configure(stack, onSwarm(bed)[stack]);
      await project.succeed("pulumi", "stack", "init", stack);
      await logIn("first");
      await project.succeed("start", "--stack", stack);
      updateWithImage(project);
    });

    /** The registry accepts any login. Containers on several engines have always used their providers' login. */
    async function logIn(password: string): Promise<void> {
      if (stack !== "released-services") return;
      const set = ["config", "set", "--stack", stack];
      await project.succeed("pulumi", ...set, "registryUser", "ci");
      await project.succeed("pulumi", ...set, "--secret", "registryPassword", password);
    }

    const running = async () =>
      (await Promise.all(bed.engines.map((engine) => onBed.idsOn(engine)))).flat();

    test("gets a new container for each member in the upgrade", async () => {
      const before = await running();
      await project.succeed("start", "--stack", stack);
      const after = await running();
      expect(after).toHaveLength(before.length);
      expect(after.filter((id) => before.includes(id))).toEqual([]);
    });

    test("keeps its containers when a joiner is added", async () => {
      const before = await running();
      expect(before).toHaveLength(6);
      project.configure(stack, { ...onSwarm(bed)[stack], joiners: 3 });
      await logIn("first");
      await project.succeed("start", "--stack", stack);
      const after = await running();
      expect(after).toHaveLength(7);
      expect(after).toEqual(expect.arrayContaining(before));
    });

    test("rotates the key in all members", async () => {
      const before = await running();
      const output = await project.succeed("rotateKey", "--stack", stack);
      expect(output).toContain("The gossip key has rotated; every member uses the new one.");
      const after = await running();
      expect(after).toHaveLength(before.length);
      // Swarm replaces the tasks of services when their secret changes, as it did with the released version.
      if (stack === "released-engines") expect(after).toEqual(before);
    });

    if (stack === "released-services")
      test("replaces its services only once for a new registry login", async () => {
        await logIn("second");
        await project.succeed("start", "--stack", stack);
        const before = await running();
        await logIn("third");
        await project.succeed("start", "--stack", stack);
        expect(await running()).toEqual(before);
      });

    test("leaves nothing when it is stopped", async () => {
      await project.succeed("stop", "--yes", "--stack", stack);
      for (const engine of bed.engines) expect(await onBed.remainsOn(engine)).toBe("");
    });
  });
});
