import { spawnSync } from "node:child_process";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

test("without /proc, the paths of a program and of its files may have spaces", () => {
  const folder = join(temporaryFolder(), "My  Projects");
  mkdirSync(folder);
  const [program, plan] = [join(folder, "pulumi"), join(folder, "a plan.json")];
  symlinkSync("/bin/sh", program);
  writeFileSync(plan, "");
  const script = join(folder, "print.mjs");
  writeFileSync(
    script,
    `Object.defineProperty(process, "platform", { value: "darwin" });
    const { findAncestor } = await import(${JSON.stringify(resolve("lib/system/ancestors.ts"))});
    console.log(JSON.stringify(findAncestor("pulumi", 1).args));`,
  );
  const parent = join(folder, "parent");
  writeFileSync(parent, '"$NODE" "$SCRIPT"; true');
  const args = [parent, "--plan", plan, `--config-file=${plan}`, "up"];
  const env = { ...process.env, NODE: process.execPath, SCRIPT: script };
  expect(JSON.parse(spawnSync(program, args, { env, encoding: "utf8" }).stdout)).toEqual(args);
});
