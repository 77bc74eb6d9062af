import { beforeAll, expect, test } from "vitest";
import { docker } from "../../support/docker.ts";
import { packedPackage, programFor } from "../support/installedProgram.ts";

// How Pulumi's options affect a cluster; docs/teams/component.md lists them in a table. The tests run in order.

const program = programFor("options");
const part = (name: string) => `options-test-app-${name}`;
const urn = (name: string) => `**::app-${name}`;

beforeAll(async () => {
  const file = await packedPackage();
  await program.install(file);
  await program.pulumi("stack", "init", "test");
});

/** The cluster's options and groups are source code. */
function declare(joiners: number, options = "{}", groups = "undefined"): void {
  program.declare(`
    import * as pulumi from "@pulumi/pulumi";
    import { local } from "@pulumi/command";
    import * as docker from "@pulumi/docker";
    import { SerfCluster } from "serf-cluster";
    const { members } = new SerfCluster("app", { joiners: ${joiners}, groups: ${groups} }, ${options});
    export const names = members.apply((all) => all.map(({ name }) => name));
  `);
}

// The Automation API skips the preview too.
const up = (...args: string[]) => program.pulumi("up", "--yes", "--skip-preview", ...args);
const destroy = (...args: string[]) =>
  program.pulumi("destroy", "--yes", "--skip-preview", ...args);

/** The cluster's running containers, with their IDs. */
async function running(): Promise<Record<string, string>> {
  const format = "{{.Names}} {{.ID}}";
  const found = await docker(["ps", "--filter", `name=${part("")}`, "--format", format]);
  const lines = found.trim().split("\n");
  return Object.fromEntries(lines.map((line) => line.split(" ") as [string, string]));
}

test("protect prevents a destroy, and nothing else", async () => {
  declare(4, "{ protect: true }");
  await up();
  await docker(["rm", "--force", part("joiner-1")]);
  declare(3, "{ protect: true }");
  await up();
  const healed = await running();
  expect(Object.keys(healed).sort()).toEqual(
    ["joiner-1", "joiner-2", "joiner-3", "seed"].map(part),
  );
  await expect(destroy()).rejects.toThrow("protected");
  expect(await running()).toEqual(healed);
  await program.pulumi("preview", "--expect-no-changes");
  await program.pulumi("state", "unprotect", "--all", "--yes");
});

test("--target deletes and changes only what it names", async () => {
  declare(3);
  const { [part("joiner-3")]: gone, ...others } = await running();
  expect(gone).toBeDefined();
  await destroy("--target", urn("joiner-3"), "--target-dependents");
  expect(await running()).toEqual(others);
  await up();
  const all = await running();
  expect(all).toMatchObject(others);
  expect(Object.keys(all)).toHaveLength(4);
});

test("--replace replaces the member that it names", async () => {
  const { [part("joiner-1")]: previous, ...others } = await running();
  await up("--replace", urn("joiner-1"));
  const { [part("joiner-1")]: successor, ...same } = await running();
  expect(successor).not.toBe(previous);
  expect(same).toEqual(others);
  await program.pulumi("preview", "--expect-no-changes");
});

test("a resource named by --exclude keeps running until an `up` without the option", async () => {
  const all = await running();
  declare(1);
  await up("--exclude", urn("joiner-2"));
  const { [part("joiner-3")]: gone, ...others } = all;
  expect(gone).toBeDefined();
  expect(await running()).toEqual(others);
  expect(await program.outputs()).toEqual({ names: [part("joiner-1"), part("seed")] });
  await destroy("--exclude", urn("joiner-2"));
  // Pulumi keeps what the joiner depends on, and so the seed.
  const kept = [part("joiner-2"), part("seed")].map((name) => [name, all[name]]);
  expect(await running()).toEqual(Object.fromEntries(kept));
  await up();
  expect(Object.keys(await running()).sort()).toEqual([part("joiner-1"), part("seed")]);
  await program.pulumi("preview", "--expect-no-changes");
});

test("harmful options are refused, and so is a cluster that was moved to another stack, until it is moved back", async () => {
  const retaining =
    'new pulumi.ComponentResource("x:y:Site", "site", {}, { retainOnDelete: true })';
  declare(1, `{ parent: ${retaining} }`);
  await expect(program.pulumi("preview")).rejects.toThrow(
    "SerfCluster app: the option retainOnDelete must be false, but is true",
  );
  await program.pulumi("stack", "init", "other", "--no-select");
  const move = (from: string, to: string) => {
    const cluster = `urn:pulumi:${from}::options::serf:index:SerfCluster::app`;
    return program.pulumi("state", "move", "--yes", `--source=${from}`, `--dest=${to}`, cluster);
  };
  declare(1);
  await move("test", "other");
  const refusal = await program.pulumi("preview", "--stack=other").catch(String);
  await move("other", "test");
  await program.pulumi("stack", "rm", "other", "--yes", "--force");
  await program.pulumi("stack", "select", "test");
  expect(refusal).toContain("undo a `pulumi state move`");
  await program.pulumi("preview", "--expect-no-changes");
});

const parent = 'parent: new pulumi.ComponentResource("x:y:Site", "site")';

test("a cluster changes its parent with an alias, which the error suggests", async () => {
  const before = await running();
  declare(1, `{ ${parent} }`);
  const refusal = await program.pulumi("preview").catch(String);
  const [alias] = /aliases: \["urn:[^"]+"\]/.exec(refusal) ?? [];
  expect(alias, refusal).toBeDefined();
  declare(1, `{ ${parent}, ${alias!} }`);
  await up();
  declare(1, `{ ${parent} }`);
  await program.pulumi("preview", "--expect-no-changes");
  expect(await running()).toEqual(before);
});

test("--target without the apps' release fails before the old containers are removed", async () => {
  const declareApp = (path: string) => {
    const image = 'process.env.SERF_RUNTIME_IMAGE ?? "busybox"';
    const command = JSON.stringify(["busybox", "httpd", "-f", "-p", "8000", "-h", path]);
    declare(
      1,
      `{ ${parent} }`,
      `{ web: { count: 1, app: { image: ${image}, command: ${command}, port: 8000 } } }`,
    );
  };
  const serving = async () => {
    const format = "{{.ID}} {{.Command}}";
    const filters = ["--filter=label=serf.project=options", "--filter=name=app-web-1-app"];
    return await docker(["ps", "--no-trunc", ...filters, "--format", format]);
  };
  declareApp("/etc");
  await up();
  const before = await serving();
  expect(before).toContain("/etc");
  declareApp("/bin");
  await expect(up("--target", "**::app-web-1-app")).rejects.toThrow(
    "the release that starts them is not among the resources",
  );
  expect(await serving()).toBe(before);
  await up();
  expect(await serving()).toMatch(/^[^\n]*\/bin[^\n]*\n$/);
});

test("a destroy leaves nothing after all that", async () => {
  await destroy();
  expect(await program.remains()).toEqual([]);
});

test("an explicit provider is used", async () => {
  const provider = 'new docker.Provider("there", { host: "unix:///var/run/docker.sock" })';
  const machine = 'new local.Command("machine", { delete: "true" })';
  declare(1, `{ provider: ${provider}, deletedWith: ${machine} }`);
  await up();
  const { deployment } = JSON.parse(await program.pulumi("stack", "export")) as {
    readonly deployment: { readonly resources: { type: string; provider?: string }[] };
  };
  const own = deployment.resources.filter(({ type }) => type.startsWith("docker:"));
  expect(own.length).toBeGreaterThan(4);
  for (const { provider } of own) expect(provider).toContain("::there::");
});

test("deletedWith leaves a cluster to be deleted with its machine", async () => {
  const before = await running();
  await destroy();
  expect(await running()).toEqual(before);
  // What deleting a real machine would have removed.
  await docker(["rm", "--force", ...Object.keys(before)]);
  await docker(["network", "rm", "options-test-app"]);
  await docker(["volume", "rm", ...["config", "data", "lease"].map(part)]);
  const images = await docker(["images", "--format", "{{.Repository}}:{{.Tag}}"]);
  const own = images.split("\n").filter((name) => name.startsWith("options-"));
  await docker(["rmi", ...own]);
  expect(await program.remains()).toEqual([]);
});
