import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { provideEtcd, useEtcdImage } from "../long/workloads/etcd/image.ts";
import { EtcdStack } from "../long/workloads/etcd/stack.ts";
import { steps } from "../long/workloads/etcd/steps.ts";
import { attributesImage } from "../support/backups.ts";
import { describeUnless } from "../support/describeUnless.ts";
import { whyHostsUnavailable } from "../support/hosts/site.ts";
import { stackOnBed } from "./bedStack.ts";

// The etcd example with a member on each of three hosts, under a client that never stops writing. The tests run in order.

const stack = "e2e-etcd-spread";

describeUnless(whyHostsUnavailable(), "etcd on three engines", () => {
  const { bed, project } = stackOnBed(stack, { engines: 3, managers: 1 });
  /** The order in which the settings list the engines, which decides where new members go. */
  let order = [0, 1, 2];
  const etcd = new EtcdStack(project, [stack, `${stack}-copy`], () => ({
    engines: bed.engines.map((engine) => engine.docker.bind(engine)),
    settings: {
      ...bed.registrySettings,
      engines: order.map((position) => bed.engineSettings[position]),
      convergenceTimeout: 180,
      startAfterPowerLoss: true,
    },
  }));

  async function expectIntactInPlace(): Promise<void> {
    await etcd.expectIntact();
    const places = await Promise.all(etcd.indices.map((index) => etcd.enginesWithData(index)));
    expect(places).toEqual([[0], [1], [2]]);
  }

  beforeAll(async () => {
    const image = await provideEtcd();
    useEtcdImage(project, image);
    // Without the second image, each engine would have to compile it for the backup.
    const archive = project.path("images.tar");
    await docker(["save", "--output", archive, image, await attributesImage()], 120_000);
    for (const engine of bed.engines) await engine.docker(["load", "--input", archive], 120_000);
  });

  test("each engine gets a member", async () => {
    await etcd.run("start");
    await expectIntactInPlace();
  });

  test("writes go on while a host is lost, and its member catches up without an `up`", async () => {
    await bed.engines[2]!.host.kill();
    await etcd.expectWrites();
    await bed.engines[2]!.restart();
    await expectIntactInPlace();
  });

  test("the cluster returns by itself after a restart of all engines", async () => {
    await Promise.all(bed.engines.map((engine) => engine.restart()));
    await expectIntactInPlace();
  });

  test("after a stop each member returns to its data, although a new one would go elsewhere", async () => {
    order = [0, 2, 1];
    await steps["a destroy and a new up"](etcd);
    await expectIntactInPlace();
  });

  test("a restore in place returns each member's data to its engine", async () => {
    await steps["a backup that is restored in place"](etcd);
    await expectIntactInPlace();
    await project.expectNoChange(etcd.name);
  });

  test("a backup has the data of all engines, and a restore returns it to them", async () => {
    await steps["a backup that is restored into an empty stack"](etcd);
    await expectIntactInPlace();
    await project.expectNoChange(etcd.name);
  });
});
