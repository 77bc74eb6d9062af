import type * as pulumi from "@pulumi/pulumi";
import { expect, test } from "vitest";
import { deployWatched } from "../../support/program.ts";

/** The options of the command that removes the containers of a job on the second of two engines. */
async function jobRemovalOptions(): Promise<pulumi.CustomResourceOptions> {
  const engines = ["a", "b"].map((name) => ({
    name,
    host: `tcp://${name}.example`,
    labels: { zone: name },
  }));
  const app = { image: "report:1", schedule: "0 3 * * *" };
  const config = {
    registry: "registry.example:5000/serf",
    gossipPort: "auto",
    rpcPort: "auto",
    engines: JSON.stringify(engines),
    groups: JSON.stringify({ report: { count: 1, on: { zone: "b" }, app } }),
  };
  const seen: pulumi.ResourceTransformationArgs[] = [];
  await deployWatched((args) => void seen.push(args), { config });
  return seen.find(({ name }) => name === "report-1-removal")!.opts;
}

// A removal that is pending deletion would take the job's new container at the end of a revert.
test("a job that moves to another engine is removed from the previous one first", async () => {
  expect(await jobRemovalOptions()).toMatchObject({ deleteBeforeReplace: true });
});

test("a job's removal is dropped from the state with the provider of a lost engine", async () => {
  const { dependsOn } = await jobRemovalOptions();
  const dependencies = dependsOn as unknown as { __name?: string }[];
  expect(dependencies.map(({ __name }) => __name)).toContain("engine-b");
});
