// What `pulumi preview --diff` gets to show. test/live/long/plainPulumi/diffs.test.ts has Pulumi's own output.
import * as pulumi from "@pulumi/pulumi";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { workloadImageType } from "../../lib/naming/resourceTypes.ts";
import { changedPaths } from "../../lib/review/preview.ts";
import { FakeEngine, startable } from "./support/fakeEngine.ts";
import { ofType, types } from "./support/mocks.ts";
import { deploy } from "./support/program.ts";
import { type Config, deployed, previewOf } from "./support/review.ts";
import { temporaryFolder } from "./support/temporaryFolder.ts";

/** The changed properties, by resource. */
async function diffOf(config: Config, change: Config): Promise<Record<string, string[]>> {
  const { steps = [] } = await previewOf(await deployed(config), { ...config, ...change });
  const changed = steps.filter(({ op }) => op !== "same");
  return Object.fromEntries(
    changed.map((step) => [step.urn.replace(/.*:(\w+::)/, "$1"), changedPaths(step)]),
  );
}

test("a group's tag changes one variable, whose name a shell accepts", async () => {
  const withZone = (zone: string) => ({ groups: { "my-db": { count: 1, tags: { zone } } } });
  const diff = await diffOf(withZone("east"), withZone("west"));
  expect(diff["Command::joiners"]).toEqual(["environment.SERF_GROUP_my_db_tags"]);
});

test("the release's component shows a change of the balancer, which its command folds", async () => {
  const groups = { web: { count: 1, app: { image: "web:1", port: 80 } } };
  const diff = await diffOf(
    { groups, balancer: { port: 8080 } },
    { balancer: { port: 8080, idleTimeout: 60 } },
  );
  expect(diff["Release::release"]).toEqual(["balancer.idleTimeout"]);
});

test.each([
  ["run", "known"],
  ["Dockerfile", "unknown"],
])(
  "after an edit of a workload's file %s, a preview has its volumes as %s",
  async (file, expected) => {
    const build = temporaryFolder();
    for (const name of ["run", "Dockerfile"]) writeFileSync(join(build, name), "FROM base\n");
    const config = { groups: JSON.stringify({ api: { count: 1, workload: { build } } }) };
    // The mocks do not report the outputs of components.
    const component = pulumi.ComponentResource.prototype as unknown as {
      registerOutputs: (outputs?: Record<string, string>) => void;
    };
    const spy = vi.spyOn(component, "registerOutputs");
    onTestFinished(() => spy.mockRestore());
    await deploy({ config });
    const outputs = spy.mock.calls.map(([given]) => given).find((given) => given?.["recipe"])!;
    const urn = `urn:pulumi:test::serf::${workloadImageType}::api-workload`;
    const engine = new FakeEngine();
    engine.addImage(outputs["built"]!, startable);

    writeFileSync(join(build, file), "FROM other\n");
    const state = [{ urn, type: workloadImageType, outputs }];
    const { declared } = await deploy({ config, state, preview: true, engines: [engine] });
    const { volumes } = ofType(declared, types.container)["api-1"]!.inputs;
    expect(Array.isArray(volumes) ? "known" : "unknown").toBe(expected);
  },
);
