import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import {
  archiveState,
  newestBackup,
  removeCopies,
  stateFile,
} from "../../../../cli/backend/stateFiles.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

beforeEach(() => {
  const root = process.cwd();
  process.chdir(temporaryFolder());
  onTestFinished(() => process.chdir(root));
});

test("a removed stack leaves no backup of its state, and another keeps its own", async () => {
  const backups = join(".serf", "state", ".pulumi", "backups", "serf");
  const state = JSON.stringify({ checkpoint: { latest: { resources: [{}] } } });
  for (const stack of ["dev", "dev-eu"]) {
    mkdirSync(join(backups, stack), { recursive: true });
    writeFileSync(join(backups, stack, `${stack}.1.json`), state);
  }
  await removeCopies("dev");
  expect(readdirSync(backups)).toEqual(["dev-eu"]);
  expect(newestBackup("dev-eu")).toMatch(/dev-eu\.1\.json$/);
});

test("a state is put aside with its backup, and without the stacks whose names begin like it", async () => {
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
