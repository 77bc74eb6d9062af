/** Programs with clusters, on mocks of Pulumi and a fake engine. */
import * as pulumi from "@pulumi/pulumi";
import { onTestFinished, vi } from "vitest";
import type {
  SerfCluster,
  SerfClusterArgs,
} from "../../../../../components/package/serfCluster.ts";
import type { EngineClient } from "../../../../../lib/docker/api.ts";
import { clientEngine } from "../../../../../lib/docker/engine.ts";
import { FakeEngine, startable } from "../../../support/fakeEngine.ts";
import { declare, type Declared, imageId } from "../../../support/mocks.ts";
import "../../../support/program.ts";

/** A cluster in a user's program selects its engines itself, so the fake answers in place of every HTTP client. */
export function answerWith(fake: FakeEngine): void {
  vi.stubEnv("DOCKER_HOST", "");
  fake.addImage(imageId, startable);
  const httpClients = Object.getPrototypeOf(clientEngine().client) as EngineClient;
  const spies = [
    vi.spyOn(httpClients, "request").mockImplementation((request) => fake.client.request(request)),
    vi.spyOn(httpClients, "apiVersion").mockImplementation(() => fake.client.apiVersion()),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
}

/** Resolves to the resources that a program declared and the outputs of its clusters. */
export async function run(
  program: (Cluster: typeof SerfCluster) => SerfCluster[],
  fake = new FakeEngine(),
) {
  answerWith(fake);
  const declared: Declared[] = [];
  const { returned } = await declare(
    async () => {
      // Only after the mocks are set.
      const { SerfCluster } = await import("../../../../../components/package/serfCluster.ts");
      const outputs = program(SerfCluster).map((cluster) => {
        const own = Object.entries(cluster).filter(
          ([key, value]) => key !== "urn" && pulumi.Output.isInstance(value),
        );
        return pulumi.output(Object.fromEntries(own));
      });
      // A program need not wait, but the values that a test reads must be resolved.
      return await Promise.all(
        outputs.map((all) => new Promise((resolve) => void all.apply(resolve))),
      );
    },
    {},
    declared,
  );
  return { declared, outputs: returned as Record<string, unknown>[] };
}

/** The same, for a program with one cluster. */
export function one(args?: SerfClusterArgs, options?: () => pulumi.ComponentResourceOptions) {
  return run(
    (Cluster) => [new Cluster("app", args, options?.())],
    args?.engines || args?.swarm ? swarmManager() : new FakeEngine(),
  );
}

export function swarmManager(): FakeEngine {
  return Object.assign(new FakeEngine(), { nodes: [{ name: "manager" }] });
}
