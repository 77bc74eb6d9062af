import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { buildEnv, buildFlags } from "../../../../cli/setup/tools/goTools.ts";
import { findGo } from "../../../../cli/setup/tools/goToolchain.ts";
import { packedPackage, programFor } from "../../support/installedProgram.ts";
import { temporaryFolder } from "../../support/stack.ts";

// Programs in other languages, with the plugin of the packed package.

const plugin = "./node_modules/serf-cluster/plugin";
const folder = temporaryFolder();
const programs = [programFor("packaged-yaml"), programFor("packaged-go")] as const;
const typed = programFor("packaged-typed");
let file = "";

/** Builds Go programs in a copy of setup's module, which has what they import. */
async function build(...packages: string[]): Promise<void> {
  const go = await findGo();
  const flags = [...buildFlags, "-mod=mod", "-o", `${folder}/bin/`];
  const env = { ...process.env, ...buildEnv, GOTOOLCHAIN: "local", CGO_ENABLED: "0" };
  const place = ["-C", join(folder, "go")];
  await run(go.command, ["build", ...place, ...flags, ...packages], { env, timeout: 900_000 });
}

beforeAll(async () => {
  file = await packedPackage();
  for (const program of programs) {
    await program.install(file);
    program.addToPath(join(folder, "bin"));
  }
  for (const name of ["go.mod", "go.sum"]) {
    cpSync(join("cli", "setup", "go", "plugins", name), join(folder, "go", name));
  }
  for (const name of ["generate", "program"]) {
    cpSync(join(import.meta.dirname, name), join(folder, "go", name), { recursive: true });
  }
});

test("a YAML program creates a cluster, and gets validation errors for invalid arguments", async () => {
  await build("github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml");
  const [program] = programs;
  program.write(
    "Pulumi.yaml",
    `
name: packaged-yaml
runtime: yaml
resources:
  app:
    type: serf:SerfCluster
    properties:
      joiners: -1
outputs:
  members: \${app.members}
`,
  );
  await program.pulumi("package", "add", plugin);
  const text = readFileSync(join(program.folder, "Pulumi.yaml"), "utf8");
  expect(text).toContain("packages:");
  await program.pulumi("stack", "init", "test");
  await expect(program.pulumi("preview")).rejects.toThrow(
    'joiners must be a whole number from 0 to 1000, but is "-1"',
  );

  const options = ["--yes", "--force", "--generate-only", "--name=packaged-yaml"];
  await program.pulumi("new", resolve("examples", "yaml"), ...options);
  await program.pulumi("package", "add", plugin);
  await program.pulumi("up", "--yes", "--skip-preview");
  const { members } = (await program.outputs()) as { members: { name: string }[] };
  expect(members.map(({ name }) => name)).toEqual([
    "packaged-yaml-test-app-joiner-1",
    "packaged-yaml-test-app-seed",
  ]);
  expect(await program.command("members")).toContain("packaged-yaml-test-app-joiner-1");
  await program.pulumi("refresh", "--yes", "--skip-preview", "--expect-no-changes");
  await program.takeDown();
});

test("the Go example creates a cluster, with the types that Pulumi generates from the schema", async () => {
  const [, program] = programs;
  await build("./generate");
  program.write("schema.json", await program.pulumi("package", "get-schema", plugin));
  const types = "github.com/terraform-providers/terraform-provider-docker/serftools/serf";
  const usual = await program.run("generate", "schema.json", join(folder, "go"), types);
  const example = readFileSync("examples/go/main.go", "utf8");
  expect(example).toContain(`"${usual}"`);
  const declaring = example.replace(usual, types).replace("func main()", "func example()");
  writeFileSync(join(folder, "go", "program", "example.go"), declaring);
  await build("./program");
  program.write("Pulumi.yaml", `name: packaged-go\nruntime: go\npackages:\n  serf: ${plugin}\n`);
  const members = JSON.parse(await program.run("program")) as { name: string; tags: object }[];
  expect(members.map(({ name, tags }) => [name, tags])).toEqual([
    ["packaged-go-test-app-seed", { role: "seed" }],
    ["packaged-go-test-app-web-1", { rack: "a7", role: "web" }],
    ["packaged-go-test-app-web-2", { rack: "a7", role: "web" }],
  ]);
  expect(await program.remains()).toEqual([]);
});

test("a TypeScript program creates a cluster, with the SDK that Pulumi generates", async () => {
  await typed.prepare();
  typed.write("Pulumi.yaml", "name: packaged-typed\nruntime: nodejs\n");
  typed.write("package.json", JSON.stringify({ type: "module", main: "index.ts" }));
  await typed.npm("install", file);
  expect(await typed.pulumi("package", "add", plugin)).toContain('from "@pulumi/serf"');
  typed.declare(`
import * as serf from "@pulumi/serf";
const app = new serf.SerfCluster("app", { joiners: 1 });
export const names = app.members.apply((members) => members.map(({ name }) => name));
  `);
  await typed.pulumi("stack", "init", "test");
  await typed.pulumi("up", "--yes", "--skip-preview");
  expect(await typed.outputs()).toEqual({
    names: ["packaged-typed-test-app-joiner-1", "packaged-typed-test-app-seed"],
  });
  await typed.takeDown();
});
