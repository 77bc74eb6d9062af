/** A user's program with a `SerfCluster`, which upgrades from a released package to the current one. */
import { mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { membersIn } from "../../support/inspect.ts";
import { pack, packedPackage, programFor } from "../../support/installedProgram.ts";
import { temporaryFolder } from "../../support/stack.ts";

async function packReleased(commit: string, folder: string): Promise<string> {
  const source = join(folder, "source");
  mkdirSync(source);
  const archive = join(folder, "source.tar");
  await run("git", ["archive", `--output=${archive}`, commit]);
  await run("tar", ["-xf", archive, "-C", source]);
  symlinkSync(resolve("node_modules"), join(source, "node_modules"));
  return await pack(folder, source);
}

export function testProgramUpgrade(commit: string, project: string, port: number): void {
  const folder = temporaryFolder();
  const program = programFor(project, 850_000);
  const seed = `${project}-test-site-seed`;

  async function containers(...labels: string[]): Promise<string[]> {
    const filters = [`serf.project=${project}`, ...labels].map(
      (label) => `--filter=label=${label}`,
    );
    return (await docker(["ps", "--quiet", ...filters])).trim().split("\n").sort();
  }

  async function inDatabase(script: string): Promise<string> {
    const [db = ""] = await containers("serf.role=app", "serf.group=db");
    return await docker(["exec", "--user=0", db, "sh", "-c", script]);
  }

  const kept = async () => ({
    apps: await containers("serf.role=app"),
    rows: await inDatabase("cat /data/table"),
    keys: await docker(["exec", seed, "cat", "/etc/serf/config/keyring"]),
    members: (await membersIn(seed)).map(({ name, address }) => `${name} ${address}`).sort(),
  });

  beforeAll(async () => {
    await program.install(await packReleased(commit, folder));
    program.declare(`
      import { SerfCluster } from "serf-cluster";

      const site = new SerfCluster("site", {
        groups: {
          web: { count: 2, app: { build: "web", port: 8000, check: "/" } },
          db: { count: 1, app: { build: "web", volumes: { data: "/data" } } },
        },
        balancer: { port: ${port} },
      });
      export const members = site.members;
    `);
    await run("cp", ["-r", "examples/web", join(program.folder, "web")]);
    await program.pulumi("stack", "init", "test");
    await program.pulumi("up", "--yes", "--skip-preview");
    await inDatabase("echo row > /data/table");
  });

  test("keeps its apps, data, key and addresses with the current package", async () => {
    const before = await kept();
    expect(before.apps).toHaveLength(3);
    rmSync(join(program.folder, "node_modules"), { recursive: true });
    await program.install(await packedPackage());
    await program.pulumi("up", "--yes", "--skip-preview");
    expect(await kept()).toEqual(before);
    await program.pulumi("preview", "--expect-no-changes");
    expect((await fetch(`http://127.0.0.1:${port}/`)).status).toBe(200);
    await program.pulumi("destroy", "--yes", "--skip-preview");
    const remains = await program.remains();
    const prefix = `${project}-test-site`;
    expect(remains).toEqual([`${prefix}-site-db-1-data`, `${prefix}.last-use`]);
    await docker(["volume", "rm", ...remains]);
  });
}
