import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../support/temporaryFolder.ts";
import { complaint, execute } from "./support/programs.ts";

/** @param values of `deployOn` by stack. */
function waiting(stacks: string, values: Readonly<Record<string, string>>, project = "") {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "Pulumi.yaml"), `name: serf\n${project}`);
  for (const [stack, value] of Object.entries(values)) {
    const text = `config:\n  serf:joiners: 1\n${value && `  serf:deployOn: ${value}\n`}`;
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), text);
  }
  return execute("waitingStacks", ["--stacks", stacks], {}, folder);
}

test("a stack waits unless it is deployed on a merge, also if the value is misspelled", async () => {
  const values = { dev: "", qa: "merge", prod: "approval", edge: "aproval", other: "approval" };
  const ended = await waiting('["dev","qa","prod","edge"]', values);
  expect(ended).toEqual({ code: 0, out: '["prod","edge"]\n', err: "" });
});

test("Pulumi.yaml can make all stacks wait", async () => {
  const project = "config:\n  deployOn:\n    default: approval\n";
  const { out } = await waiting('["dev","prod"]', { dev: "merge", prod: "" }, project);
  expect(out).toBe('["prod"]\n');
});

test("so can the file that a stack extends", async () => {
  const shared = join(temporaryFolder(), "common.yaml");
  writeFileSync(shared, "config:\n  serf:deployOn: approval\n");
  const project = `config:\n  extends:\n    default: ${shared}\n`;
  const { out } = await waiting('["dev","prod"]', { dev: "merge", prod: "" }, project);
  expect(out).toBe('["prod"]\n');
});

test.each([
  ['["pord"]', "error: There is no Pulumi.pord.yaml; name a stack that has a file."],
  ["prod", 'error: --stacks must be a list such as ["prod"], but is prod.'],
])("%s is refused", async (stacks, message) => {
  expect(complaint(await waiting(stacks, { prod: "" }))).toBe(message);
});
