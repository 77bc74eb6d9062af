import { stackWith } from "../../../support/invoke.ts";
import { writeFileSync } from "node:fs";
import { beforeEach, expect, test, vi } from "vitest";
import { requireOwnCluster } from "../../../../cli/stack/engineOfStack.ts";
import { FakeEngine } from "../../support/fakeEngine.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

vi.mock("../../../../lib/pulumi/packageFolder.ts", async (original) => ({
  ...(await original()),
  isInstalled: true,
}));

beforeEach(() => {
  const before = process.cwd();
  process.chdir(temporaryFolder());
  writeFileSync("Pulumi.yaml", "name: shop\nruntime: nodejs\n");
  return () => process.chdir(before);
});

/** The stack `test` has no resources, so this member belongs to another state. */
function guardBeside(project: string): Promise<void> {
  const engine = new FakeEngine();
  const labels = { "serf.project": project, "serf.stack": "test", "serf.state": "other" };
  engine.addContainer(`${project}-test-seed`, { labels });
  return requireOwnCluster(stackWith({ engines: [engine] }));
}

const refusal = /^Nothing was sent: the cluster here is .*, which is not the current state\./;

test("a project that `init` has written refuses the cluster of another state, but not that of another program", async () => {
  writeFileSync("Pulumi.serf.mjs", "");
  await expect(guardBeside("serf")).rejects.toThrow(refusal);
  await expect(guardBeside("shop")).resolves.toBeUndefined();
});

test("another program looks at the clusters of its own project", async () => {
  await expect(guardBeside("shop")).rejects.toThrow(refusal);
  await expect(guardBeside("serf")).resolves.toBeUndefined();
});
