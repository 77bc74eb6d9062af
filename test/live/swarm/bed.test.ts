import { resolve } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { run } from "../../../lib/system/run.ts";
import { busyboxImage } from "../support/baseImages.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { processesIn, processesNaming, tracesOf } from "../support/hosts/traces.ts";
import { bedFolder, bedNetwork, engineEnvironment } from "./bed/plan.ts";
import { SwarmBed } from "./bed/swarmBed.ts";

// What a test bed leaves on this machine; the other tests show that its engines work. The tests run in order.

test("its engines are those of SERF_TEST_DOCKERD, if that is set", () => {
  expect(engineEnvironment({ SERF_TEST_DOCKERD: "/a", PATH: "/b" })["PATH"]).toBe("/a:/b");
});

describeUnless(whyHostsUnavailable(), "a bed", () => {
  let bed: SwarmBed;

  beforeAll(async () => {
    await SwarmBed.clean();
    expect(await tracesOf(bedNetwork)).toEqual([]);
    bed = await SwarmBed.start({ engines: 1, managers: 1 });
  });

  afterAll(() => bed.stop());

  test("leaves nothing behind when it is stopped", async () => {
    const base = await busyboxImage();
    const image = await bed.publish(base, "base");
    await bed.manager.docker(["run", "--detach", image, "sleep", "1000"]);
    const namespace = (await bed.manager.host.run("readlink", ["/proc/self/ns/pid"])).trim();
    // The first process, its sleep, the engine, its containerd, a container's shim.
    expect(processesIn(namespace).length).toBeGreaterThanOrEqual(5);
    expect(await tracesOf(bedNetwork)).not.toEqual([]);
    await bed.stop();
    expect(processesIn(namespace)).toEqual([]);
    expect(processesNaming(`${bedFolder}/`)).toEqual([]);
    expect(await tracesOf(bedNetwork)).toEqual([]);
    await bed.stop();
  });

  test("when its process is killed, its processes exit, and the next start removes the rest", async () => {
    const module = resolve(import.meta.dirname, "bed/swarmBed.ts");
    const program = `
      const { SwarmBed } = await import(${JSON.stringify(module)});
      const bed = await SwarmBed.start({ engines: 1, managers: 1 });
      await bed.manager.docker(["network", "create", "--driver", "overlay", "--attachable", "mesh"]);
      process.kill(process.pid, "SIGKILL");`;
    const options = { timeout: 240_000 };
    const maker = run(process.execPath, ["--input-type=module", "--eval", program], options);
    await expect(maker).rejects.toHaveProperty("cause.signal", "SIGKILL");
    const left = () => processesNaming(`${bedFolder}/`);
    await vi.waitFor(() => expect(left()).toEqual([]), { timeout: 10_000 });
    expect(await tracesOf(bedNetwork)).not.toEqual([]);
    await SwarmBed.clean();
    expect(await tracesOf(bedNetwork)).toEqual([]);
  });
});
