import { readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { packedPackage, programFor } from "../support/installedProgram.ts";

/** In bytes. If it grows after an update of Pulumi, shorten go.sum as cli/setup/go/README.md says. */
const largestPackage = 950_000;
const port = 18_088;

const programs = [
  programFor("packaged-two"),
  programFor("packaged-inline"),
  programFor("packaged-commonjs"),
  programFor("packaged-workspace"),
  programFor("packaged-tested"),
  programFor("packaged-data"),
] as const;
let file: string;

beforeAll(async () => {
  file = await packedPackage();
  expect(statSync(file).size).toBeLessThan(largestPackage);
});

test("a program has two clusters, a site in one of them, and a container of its own", async () => {
  const [program] = programs;
  await program.install(file);
  program.declare(`
    import * as docker from "@pulumi/docker";
    import { SerfCluster } from "serf-cluster";

    // Pulumi's official language host checks the types, and this program has none for Node.js.
    declare const process: { env: Record<string, string | undefined> };

    const provider = new docker.Provider("engine", { host: process.env.DOCKER_HOST });
    const image = process.env.SERF_RUNTIME_IMAGE ?? "busybox:1.37";
    const site = { image, command: ["busybox", "httpd", "-f", "-p", "8000", "-h", "/etc"], port: 8000 };
    const one = new SerfCluster("one", { joiners: 1, hostAgent: true });
    const groups = { web: { count: 1, app: site } };
    const two = new SerfCluster(
      "two",
      { joiners: 1, tags: { rack: "a7" }, groups, balancer: { port: ${port} } },
      { provider },
    );
    const own = new docker.Container("own", {
      image,
      command: ["sleep", "3600"],
      networksAdvanced: [{ name: two.network }],
    });
    export const members = [one.members, two.members];
    export const container = own.name;
  `);
  await program.pulumi("stack", "init", "test");
  expect(await program.pulumi("preview")).toContain("one-joiner-1 create");
  await program.pulumi("up", "--yes", "--skip-preview");

  const { members, container } = (await program.outputs()) as {
    members: { name: string; status: string }[][];
    container: string;
  };
  expect(members.map((some) => some.map(({ name }) => name))).toEqual([
    ["host", "joiner-1", "seed"].map((name) => `packaged-two-test-one-${name}`),
    ["balancer-1", "joiner-1", "seed", "web-1"].map((name) => `packaged-two-test-two-${name}`),
  ]);
  expect((await fetch(`http://127.0.0.1:${port}/hostname`)).status).toBe(200);
  await docker(["exec", container, "ping", "-c1", "packaged-two-test-two-seed"]);

  // The commands find the program from its subfolders, as Pulumi does.
  const inside = ["-C", "node_modules", "node", "serf-cluster/dist/cli/installed.js"];
  const table = await program.run("env", ...inside, "members", "--cluster", "two");
  expect(table).toMatch(/packaged-two-test-two-seed +\S+ +alive +rack=a7,role=seed/);

  const sent = await program.command("event", "deploy", "1.4", "--cluster", "two");
  expect(sent).toContain("Event deploy (3 bytes) was sent");
  const answers = await program.command("query", "load", "--expect", "all", "--cluster", "two");
  expect(answers).toContain("packaged-two-test-two-seed");

  expect(await program.command("logs", "joiner", "--cluster", "two")).toContain("agent running");
  const beside = ["shell", "joiner-1", "echo $0 there", "--cluster", "two"];
  expect(await program.command(...beside)).toContain("sh there");

  expect(await program.command("status", "--cluster", "two")).toContain("test-two is healthy");
  program.write(
    "serve.mjs",
    `
    import { spawn } from "node:child_process";
    import { once } from "node:events";

    const command = ["node_modules/serf-cluster/dist/cli/installed.js", "status", "--cluster", "two"];
    const server = spawn(process.execPath, [...command, "--serve"]);
    const [said] = await once(server.stdout, "data");
    const page = await fetch(/http:\\S+/.exec(said)[0]);
    console.log(await page.text());
    server.kill("SIGINT");
    console.log(await once(server, "exit"));
    `,
  );
  expect(await program.run("node", "serve.mjs")).toMatch(/<main [^]*\[ 0, null \]\s*$/);
  await docker(["rm", "--force", "packaged-two-test-two-joiner-1"]);
  // Its exit code says that something differs.
  const drift = program.command("drift", "--cluster", "two");
  await expect(drift).rejects.toThrow(/container packaged-two-test-two-joiner-1 +running +removed/);
  await program.pulumi("up", "--yes", "--skip-preview");
  expect(await program.command("drift", "--cluster", "two")).toContain("nothing differs");
  await program.pulumi("refresh", "--yes", "--skip-preview", "--expect-no-changes");
  await program.takeDown();
});

test("a failing resource costs no member, and the data is restored as the errors advise", async () => {
  const [, , , , , program] = programs;
  await program.install(file, "index.js");
  const declare = (version: number, create: string) =>
    program.declare(`
      const { local } = require("@pulumi/command");
      const { SerfCluster } = require("serf-cluster");

      new local.Command("own", { create: "${create}" });
      const workload = {
        image: process.env.SERF_RUNTIME_IMAGE ?? "busybox:1.37",
        command: ["sleep", "${version}000"],
        preStopCommand: "echo stopped > /data/rows",
        volumes: { data: "/data" },
        minUptime: 0,
        stopTimeout: 1,
      };
      new SerfCluster("shop", { joiners: 0, groups: { db: { count: 1, workload } } });
      new SerfCluster("other", { joiners: 0, limits: { memory: ${version}00 } });
    `);
  const up = () => program.pulumi("up", "--yes", "--skip-preview");
  const [db, volume] = ["packaged-data-test-shop-db-1", "packaged-data-test-shop-shop-db-1-data"];
  const rows = () => docker(["exec", db, "cat", "/data/rows"]);
  const containers = () => docker(["ps", "--quiet", "--filter=label=serf.project=packaged-data"]);
  declare(1, "true");
  await program.pulumi("stack", "init", "test");
  await up();
  await docker(["exec", db, "sh", "-c", "echo first > /data/rows"]);

  const before = await containers();
  declare(2, "sleep 15; false");
  await expect(up()).rejects.toThrow("sleep 15; false");
  expect([await containers(), await rows()]).toEqual([before, "first\n"]);

  declare(1, "true");
  await program.command("backup", "db", "FILE", "--cluster", "shop");
  await docker(["rm", "--force", db]);
  await docker(["volume", "rm", volume]);
  const [, advice] = /run `npx serf-cluster (restore [^`]+)`/.exec(await up().catch(String))!;
  await program.command(...advice!.split(" "));
  await up();
  expect(await rows()).toBe("first\n");

  await program.pulumi("destroy", "--yes", "--skip-preview");
  const [removal] = /docker volume rm .*/.exec(readFileSync("docs/teams/component.md", "utf8"))!;
  const renamed = removal.replaceAll("shop", "packaged-data").replaceAll("dev-app", "test-shop");
  await program.run("sh", "-c", renamed);
  expect(await program.remains()).toEqual([]);
  const restored = await program.command("restore", "db", "FILE", "--cluster", "shop");
  expect(restored).toContain(`Restored ${volume}.`);
  await docker(["volume", "rm", volume]);
});

test("an inline Automation API program creates a cluster, and gets validation errors", async () => {
  const [, program] = programs;
  await program.install(file);
  program.write(
    "inline.mjs",
    `
    import { LocalWorkspace } from "@pulumi/pulumi/automation/index.js";
    import { SerfCluster } from "serf-cluster";

    const stack = (joiners) => LocalWorkspace.createOrSelectStack({
      projectName: "packaged-inline",
      stackName: "test",
      program: async () => {
        const { members } = new SerfCluster("app", { joiners });
        return { names: members.apply((all) => all.map(({ name }) => name)) };
      },
    });
    const failed = await (await stack(-1)).up().catch(({ message }) => message);
    const { outputs } = await (await stack(0)).up();
    await (await stack(0)).destroy();
    console.log(JSON.stringify({ failed, names: outputs.names.value }));
    `,
  );
  const { failed, names } = JSON.parse(await program.run("node", "inline.mjs")) as {
    failed: string;
    names: string[];
  };
  expect(failed).toContain('joiners must be a whole number from 0 to 1000, but is "-1"');
  expect(names).toEqual(["packaged-inline-test-app-seed"]);
  expect(await program.remains()).toEqual([]);
});

test("a CommonJS program can load it, and cannot give two clusters the same names on the engine", async () => {
  const [, , program] = programs;
  await program.install(file, "index.js");
  program.declare(`
    const { SerfCluster } = require("serf-cluster");
    exports.seed = new SerfCluster("app", { joiners: 0 }).seed;
  `);
  await program.pulumi("stack", "init", "test");
  expect(await program.pulumi("preview")).toContain("packaged-commonjs-test-app-seed");

  program.declare(`
    const { SerfCluster } = require("serf-cluster");
    for (const name of ["app", "App"]) new SerfCluster(name);
  `);
  await expect(program.pulumi("preview")).rejects.toThrow("another cluster of this program");
});

test("a CommonJS program in TypeScript gets its types, whatever its module option is", async () => {
  const [, , program] = programs;
  program.write(
    "typed.ts",
    `
    import * as docker from "@pulumi/docker";
    import { SerfCluster, type SerfClusterArgs } from "serf-cluster";
    const args: SerfClusterArgs = { tags: { rack: "a7" } };
    const { provider, network } = new SerfCluster("app", args);
    new docker.Network("other", { name: network }, { provider });
    // @ts-expect-error It decides which resources exist.
    new SerfCluster("other", { joiners: network });
    `,
  );
  const compiler = resolve("node_modules/typescript-native/bin/tsc");
  const options = ["--noEmit", "--strict", "--target", "es2022", "--types", "node"];
  program.write("typed.mts", readFileSync(join(program.folder, "typed.ts"), "utf8"));
  for (const module of ["node16", "node18", "nodenext"]) {
    const types = resolve("node_modules/@types");
    const args = [...options, "--typeRoots", types, "--module", module, "typed.ts", "typed.mts"];
    expect(await program.run("node", compiler, ...args)).toBe("");
  }
});

test("duplicate Pulumi names are refused, with the command that fixes them", async () => {
  const [, , program] = programs;
  program.declare(`
    const { SerfCluster } = require("serf-cluster");
    new SerfCluster("app", { groups: { web: { count: 1, app: { image: "busybox:1", port: 80 } } } });
  `);
  await program.pulumi("config", "set", "--path", "pulumi:autonaming.mode", "verbatim");
  const refusal = await program.pulumi("preview").catch(String);
  expect(refusal).toContain("pulumi:autonaming.mode is verbatim, but names must have a random");
  const [, advice] = /run `(pulumi config set [^`]+)`/.exec(refusal)!;
  await program.run("sh", "-c", advice!);
  expect(await program.pulumi("preview")).toContain("app-web-1-app create");
});

test("another workspace package may depend on it, and a destroy without packages says what to run", async () => {
  const [, , , program] = programs;
  await program.install(file, "index.js");
  // As pnpm links them: only the package that depends on it finds it.
  await program.run("mkdir", "-p", "platform/node_modules", "node_modules/@acme");
  await program.run("mv", "node_modules/serf-cluster", "platform/node_modules");
  await program.run("ln", "-s", "../../platform", "node_modules/@acme/platform");
  program.write("platform/package.json", '{ "dependencies": { "serf-cluster": "*" } }');
  program.write("platform/index.js", 'exports.SerfCluster = require("serf-cluster").SerfCluster;');
  program.write(
    "package.json",
    '{ "main": "index.js", "dependencies": { "@acme/platform": "*" } }',
  );
  program.write("index.js", 'new (require("@acme/platform").SerfCluster)("app", { joiners: 0 });');
  await program.pulumi("stack", "init", "test");
  await program.pulumi("up", "--yes", "--skip-preview");
  const state = await program.pulumi("stack", "export");

  await program.run("mv", "node_modules", "away");
  const destroy = () => program.pulumi("destroy", "--yes", "--skip-preview");
  await expect(destroy()).rejects.toThrow(/packages .* are missing; run `npm ci`/);
  const resources = (text: string) => text.match(/"urn":/g)!.length;
  expect(resources(await program.pulumi("stack", "export"))).toBe(resources(state));
  await program.run("mv", "away", "node_modules");
  await destroy();
  expect(await program.remains()).toEqual([]);
});

test("the unit test in docs/teams/component.md passes on the program there, without an engine", async () => {
  const [, , , , program] = programs;
  await program.install(file);
  const text = readFileSync("docs/teams/component.md", "utf8");
  const codes = [...text.matchAll(/^```ts\n(.*?)^```/gms)].map(([, code]) => code!);
  program.write("package.json", '{ "type": "module", "main": "index.ts" }');
  program.write(
    "index.ts",
    codes.find((code) => code.includes("export const members"))!,
  );
  program.write(
    "index.test.ts",
    codes.find((code) => code.includes("setMocks"))!,
  );
  const noEngine = "DOCKER_HOST=unix:///nonexistent";
  expect(await program.run("env", noEngine, "node", "--test")).toContain("pass 1");
});
