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

    function declare(payload: string): void {
      project.configure(stack, {
        ...(kind === "services"
          ? bed.serviceSettings
          : { ...bed.registrySettings, engines: bed.engineSettings }),
        joiners: 2,
        handlerFolder: "./handlers",
        handlers: { deploy: "user:deploy" },
        events: [{ name: "deploy", payload }],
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
      await onBed.expectNoChange();
      declare("bad");
      expect(await project.refuse("start", "--stack", stack)).toContain("on 5 of the 5 members");
      declare("2");
      await onBed.up(whole);
      expect(await versions()).toEqual(Array(5).fill("1 2"));
    }, 900_000);

    test("a member that was lost gets it with the next up, and no earlier one", async () => {
      const engine = bed.engines[1]!;
      const [lost = ""] = await onBed.idsOn(engine, "joiner");
      await engine.docker(["stop", lost], 60_000);
      // Swarm starts another task, and the cluster is whole again without an up.
      if (kind === "services") await onBed.becomes(whole, 120);
      await onBed.up(whole);
      const own = kind === "services" ? "2" : "1 2 2";
      expect(await versions()).toEqual([...Array<string>(4).fill("1 2 2"), own]);
      await onBed.expectNoChange();
    });
  });
}
