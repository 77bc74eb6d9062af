import * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import type { ContainerContext } from "../../../../components/apps/containerContext.ts";
import { prepareInstance } from "../../../../components/apps/instanceArgs.ts";
import type { InstanceFolders } from "../../../../lib/cluster/data/imageFolders.ts";
import type { PlannedInstance } from "../../../../lib/apps/plan/app.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { declare } from "../../support/mocks.ts";

// The whole program cannot show this: without Pulumi's engine nothing handles an error in a resource's input.
test("an instance gets no mounts if its volume has moved off the folder in which the image keeps data", async () => {
  const engine = new FakeEngine();
  engine.addImage("db", { config: { Volumes: { "/data": {} } } });
  const name = "serf-test-db-1-db";
  const data: InstanceFolders = {
    kind: "app",
    group: "db",
    stackPrefix: "serf-test-",
    prefix: "serf-test-db-1",
    detached: {},
    scratch: [],
    carried: [],
    declared: [{ name, path: "/date" }],
    previous: [{ name, path: "/data", isDeclared: true }],
    stored: [{ name, path: "/data" }],
  };
  const plan = { group: "db", image: {}, app: { checkCommand: [] } };
  await declare(async () => {
    const context = { plan, engine, image: pulumi.output("db") } as unknown as ContainerContext;
    const instance = { data } as PlannedInstance;
    const prepared = prepareInstance(context, instance, []);
    const outputs = [prepared.mounts, prepared.folders] as unknown as Promises[];
    const [mounts] = await Promise.allSettled(
      outputs.flatMap(({ promise, isKnown, isSecret, allResources }) => [
        promise(),
        isKnown,
        isSecret,
        allResources(),
      ]),
    );
    expect(mounts).toHaveProperty(
      "reason.message",
      expect.stringContaining("groups.db.app would start without its data in /data"),
    );
  });
});

/** The promises of an output, which all fail together. */
interface Promises {
  readonly isKnown: Promise<unknown>;
  readonly isSecret: Promise<unknown>;
  readonly promise: () => Promise<unknown>;
  readonly allResources: () => Promise<unknown>;
}
