import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { pack, packedPackage, programFor } from "../../support/installedProgram.ts";
import { releasedWithApps } from "../../support/released.ts";
import { temporaryFolder } from "../../support/stack.ts";

// A user's program that upgrades from the first package with apps to the current one.

const port = 18_140;
const folder = temporaryFolder();
const program = programFor("released");

/** The package at that commit. */
async function packReleased(): Promise<string> {
  const source = join(folder, "source");
  mkdirSync(source);
  const archive = join(folder, "source.tar");
  await run("git", ["archive", `--output=${archive}`, releasedWithApps]);
  await run("tar", ["-xf", archive, "-C", source]);
  symlinkSync(resolve("node_modules"), join(source, "node_modules"));
  return await pack(folder, source);
}

/** The containers of the cluster, by name; those of apps have a new name each time. */
async function containers(): Promise<string[]> {
  const filter = ["--filter", "label=serf.project=released"];
  const format = ["--no-trunc", "--format", "{{.Names}} {{.ID}}"];
  return (await docker(["ps", ...filter, ...format])).trim().split("\n").sort();
}

beforeAll(async () => {
  await program.install(await packReleased());
  program.declare(`
    import { SerfCluster } from "serf-cluster";

    const site = new SerfCluster("site", {
      joiners: 1,
      groups: { web: { count: 2, app: { build: "web", port: 8000, check: "/" } } },
      balancer: { port: ${port} },
    });
    export const members = site.members;
  `);
  await run("cp", ["-r", "examples/web", join(program.folder, "web")]);
  await program.pulumi("stack", "init", "test");
  await program.pulumi("up", "--yes", "--skip-preview");
});

test("keeps running with the current package, and no app is replaced", async () => {
  const before = await containers();
  expect(before).toHaveLength(7);
  rmSync(join(program.folder, "node_modules"), { recursive: true });
  await program.install(await packedPackage());
  await program.pulumi("up", "--yes", "--skip-preview");
  const apps = (lines: readonly string[]) => lines.filter((line) => line.includes("-app-"));
  const after = await containers();
  expect(after).toHaveLength(before.length);
  expect(apps(before)).toHaveLength(2);
  expect(apps(after)).toEqual(apps(before));
  expect(await program.pulumi("preview")).not.toMatch(/replace|docker:.* (create|update|delete)/);
  expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
});
