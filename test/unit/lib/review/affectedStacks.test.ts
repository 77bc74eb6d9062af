import { expect, test } from "vitest";
import {
  affectedStacks,
  deployedStacks,
  inRolloutOrder,
} from "../../../../lib/review/affectedStacks.ts";

const project = ["Pulumi.yaml", "Pulumi.vagrant.yaml", "index.ts", "README.md"];
const files = [...project, "Pulumi.dev.yaml", "Pulumi.prod.yaml", "Pulumi.staging.yaml"];
const all = ["dev", "staging", "prod"];

test("all stacks with a file are deployed, except the examples", () => {
  expect(deployedStacks([...files, "Pulumi.example.yaml"])).toEqual(all);
});

test("stacks are in rollout order", () => {
  expect(inRolloutOrder(["west", "prod", "east", "dev"])).toEqual(["dev", "prod", "east", "west"]);
});

test("names that no stack can have are left out", () => {
  const names = ["Pulumi.$(reboot).yaml", "Pulumi.UP.yaml", "x/Pulumi.dev.yaml"];
  expect(deployedStacks(names)).toEqual([]);
});

test.each([
  [["Pulumi.prod.yaml"], ["prod"]],
  [
    ["Pulumi.prod.yaml", "docs/cluster/operations.md", "Pulumi.dev.yaml"],
    ["dev", "prod"],
  ],
  [["Pulumi.dev.yaml", "lib/cluster/plan/agents.ts"], all],
  [["Pulumi.vagrant.yaml"], []],
  [["README.md", "LICENSE", "Vagrantfile", "renovate.json", "eslint.config.mjs"], []],
  [
    ["test/unit/a.test.ts", "test/bench/main.ts", "machine/provision", ".github/workflows/a.yml"],
    [],
  ],
  [[".prettierrc.json", ".ci/run", "github/comment.ts", "cli/development/check.ts"], []],
  [[], []],
])("a change to %j affects %j", (changed, stacks) => {
  expect(affectedStacks(files, changed)).toEqual({ stacks, removed: [] });
});

test.each([
  ...["index.ts", "Pulumi.yaml", "package-lock.json", "docker/README.md", "docker/handlers/reload"],
  ...["cli/setup/tools/versions.ts", "cli/preview.ts", "policy/index.ts"],
  ...["a-new-folder/a.ts", "a-new-file", "docs.ts"],
])("a change to %s affects all stacks", (file) => {
  expect(affectedStacks(files, [file]).stacks).toEqual(all);
});

test("a removed stack's file names the stack and affects no other", () => {
  const changed = ["Pulumi.edge.yaml", "Pulumi.dev.yaml"];
  expect(affectedStacks(files, changed)).toEqual({ stacks: ["dev"], removed: ["edge"] });
});
