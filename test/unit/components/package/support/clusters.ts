/** Programs with clusters, on mocks of Pulumi, the engine and the cluster. */
import * as pulumi from "@pulumi/pulumi";
import type {
  SerfCluster,
  SerfClusterArgs,
} from "../../../../../components/package/serfCluster.ts";
import { declare, type Declared } from "../../../support/mocks.ts";
import "../../../support/program.ts";

/** Resolves to the resources that a program declared and the outputs of its clusters. */
export async function run(program: (Cluster: typeof SerfCluster) => SerfCluster[]) {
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
  return run((Cluster) => [new Cluster("app", args, options?.())]);
}
