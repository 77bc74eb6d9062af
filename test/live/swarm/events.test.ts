import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

// Declared events on two engines. test/live/long/deployByEvent.test.ts has the cases that do not depend on the topology.

const handler = `#!/bin/sh
version=$(cat)
[ "$version" != bad ] && echo "$version" >> "$SERF_DATA/versions"
`;

for (const kind of ["services", "engines"] as const) {
  describeUnless(whyHostsUnavailable(), `declared events with ${kind}`, () => {
    const stack = `e2e-events-${kind}`;
    const { bed, project, onBed } = stackOnBed(stack, { engines: 2, managers: 1 });
    const whole = { seed: 1, host: 2, joiner: 2 };
    // Swarm replaces a task for a new payload, and its files with it.
    const second = kind === "services" ? "2" : "1 2";

    function declare(payload: string, more = {}): void {
      project.configure(stack, {
        ...(kind === "services"
          ? bed.serviceSettings
          : { ...bed.registrySettings, engines: bed.engineSettings }),
        joiners: 2,
        handlerFolder: "./handlers",
        handlers: { deploy: "user:deploy" },
        events: [{ name: "deploy", payload }],
        ...more,
      });
    }

    /** Every version that each member has run. */
    async function versions(): Promise<string[]> {
      const script = 'xargs < "${SERF_DATA:-/serf/data}/versions"';
      const found = bed.engines.map(async (engine) => {
        const ids = await onBed.idsOn(engine);
        return await Promise.all(ids.map((id) => engine.docker(["exec", id, "sh", "-c", script])));
      });
      return (await Promise.all(found))
        .flat()
        .map((text) => text.trim())
        .sort();
    }

    beforeAll(() => {
      mkdirSync(project.path("handlers"));
      writeFileSync(project.path("handlers/deploy"), handler, { mode: 0o755 });
    });

    test("every member runs the declared version, or the up fails", async () => {
      declare("1");
      await onBed.up(whole);
      declare("bad");
      expect(await project.refuse("start", "--stack", stack)).toMatch(
        /for the event deploy, its handler deploy has failed|handler deploy on user:deploy: exit code 1/,
      );
      declare("2");
      await onBed.up(whole);
      expect(await versions()).toEqual(Array(5).fill(second));
    }, 900_000);

    test("the successor of a lost member runs it, and no earlier one", async () => {
      const engine = bed.engines[1]!;
      const [lost = ""] = await onBed.idsOn(engine, "joiner");
      await engine.docker(["stop", lost], 60_000);
      // Swarm starts another task, and the cluster is whole again without an up.
      if (kind === "services") await onBed.becomes(whole, 120);
      await onBed.up(whole);
      const own = kind === "services" ? "2" : "1 2 2";
      expect(await versions()).toEqual([...Array<string>(4).fill(second), own]);
      await onBed.expectNoChange();
    });

    test("under maxUnavailable, a bad version stops the change, and its revert ends it", async () => {
      declare("2", { maxUnavailable: 1 });
      await onBed.up(whole);
      declare("bad", { maxUnavailable: 1, convergenceTimeout: 60 });
      await project.refuse("start", "--stack", stack);
      declare("2", { maxUnavailable: 1 });
      await onBed.up(whole);
      expect((await versions()).map((all) => all.at(-1))).toEqual(Array(5).fill("2"));
      await onBed.expectNoChange();
    }, 900_000);

    test("a sent payload is drift, and an up restores the declared one", async () => {
      await project.succeed("event", "--stack", stack, "deploy", "7", "--wait");
      expect(await project.exit(1, "status", "--stack", stack)).toContain('the payload "7"');
      await onBed.up(whole);
      expect((await versions()).map((all) => all.slice(-3))).toEqual(Array(5).fill("7 2"));
      await onBed.expectNoChange();
    }, 900_000);
  });
}
