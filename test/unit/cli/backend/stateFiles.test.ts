import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { archiveState, stateFile } from "../../../../cli/backend/stateFiles.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

test("a state is put aside with its backup, and without the stacks whose names begin like it", async () => {
  const root = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(root));
  const backend = dirname(stateFile("dev"));
  const [own, others] = [
    ["dev.json", "dev.json.bak"],
    ["dev-eu.json", "dev2.json"],
  ];
  mkdirSync(backend, { recursive: true });
  for (const name of [...own, ...others]) writeFileSync(join(backend, name), "{}");
  expect(readdirSync(await archiveState("dev"))).toEqual(own);
  expect(readdirSync(backend)).toEqual(others);
});
