import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { labelsOf } from "../../../../lib/naming/labels.ts";

const imports = `import { rollbackCommand } from "./lib/output/advice.ts";
import { inputFrom, printResult, runWithStdinInput } from "./lib/cluster/helperScript.ts";
const advise = () => rollbackCommand(["db"]);`;

test.each([
  ["standard input", "runWithStdinInput(advise)"],
  ["a variable", 'printResult(() => advise(inputFrom("INPUT")))'],
])("a helper script advises commands for the stack whose labels it gets in %s", (_, main) => {
  const input = JSON.stringify({ labels: labelsOf("serf", "prod") });
  const { stdout } = spawnSync(
    process.execPath,
    ["--input-type=module", "--eval", imports + main],
    { input, env: { INPUT: input }, encoding: "utf8" },
  );
  expect(stdout).toContain("`npm run rollback -- --stack prod db`");
});
