import { expect, test } from "vitest";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

// The tests run in order.

const stack = "e2e-spread";

describeUnless(whyHostsUnavailable(), "a workload on two engines", () => {
  const { bed, project, onBed } = stackOnBed(stack, { engines: 2, managers: 1 });
  const whole = { seed: 1, host: 2, web: 2 };

  function configure(more: object = {}): void {
    project.configure(stack, {
      ...bed.registrySettings,
      engines: bed.engineSettings,
      convergenceTimeout: 120,
      maxUnavailable: 1,
      joiners: 0,
      groups: { web: { count: 2, workload: { build: "examples/web", port: 8000 } } },
      ...more,
    });
  }

  /** What each engine's workload gets from all members of its group, at the addresses that Serf lists. */
  function answers(): Promise<string[][]> {
    const addresses = "serf members -tag role=web -status=alive | awk '{ print $2 }' | cut -d: -f1";
    const askAll = `for address in $(${addresses}); do wget -qO- http://$address:8000/; done`;
    return Promise.all(
      bed.engines.map(async (engine) => {
        const [id] = await onBed.idsOn(engine, "joiner");
        return (await engine.docker(["exec", id!, "sh", "-c", askAll])).trim().split("\n").sort();
      }),
    );
  }

  const fromBoth = (greeting: string) => [1, 2].map((index) => `${greeting} from web-${index}`);

  test("runs on both, and finds its peer through Serf", async () => {
    configure();
    await onBed.up(whole);
    expect(await answers()).toEqual([fromBoth("Hello"), fromBoth("Hello")]);
    await onBed.expectNothingDiffers();
  });

  test("gets a new version one member at a time", async () => {
    project.write("examples/web/serve", project.read("examples/web/serve").replace("Hello", "Hi"));
    const fewestAlive = onBed.watch("web");
    await onBed.up(whole);
    expect(await fewestAlive()).toBe(1);
    expect(await answers()).toEqual([fromBoth("Hi"), fromBoth("Hi")]);
  });

  test("returns to its version after a new one has failed", async () => {
    const working = project.read("examples/web/serve");
    project.write("examples/web/serve", "#!/bin/sh\nexit 3\n");
    await project.exit(1, "start", "--stack", stack);
    project.write("examples/web/serve", working);
    await onBed.up(whole);
    expect(await answers()).toEqual([fromBoth("Hi"), fromBoth("Hi")]);
    await onBed.expectNoChange();
  });

  test("keeps running while a group with another image is added before it, and removed", async () => {
    const web = { count: 2, workload: { build: "examples/web", port: 8000 } };
    const api = {
      count: 2,
      workload: { ...web.workload, build: { context: "examples/web", args: { A: "1" } } },
    };
    configure({ groups: { api, web } });
    await onBed.up({ ...whole, api: 2 });
    configure();
    await onBed.up(whole);
    expect(await answers()).toEqual([fromBoth("Hi"), fromBoth("Hi")]);
    await onBed.expectNoChange();
  });

  test("leaves nothing after a stop", async () => {
    await project.succeed("stop", "--yes", "--stack", stack);
    for (const engine of bed.engines) expect(await onBed.remainsOn(engine)).toBe("");
  });
});
