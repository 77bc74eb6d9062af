// Resource options on the components of a running cluster, as docs/reference/pulumi.md describes them.
import { beforeAll, expect, test } from "vitest";
import { containersOf, fieldOf, remainsOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-resource-options";
const project = projectWith(
  { [stack]: { joiners: 2, hostAgent: false, maxUnavailable: 1 } },
  { isUp: false },
);
const pulumi = new PlainPulumi(project, stack);
let shipped = "";

function edit({ joiners = "{}", own = "" }: { joiners?: string; own?: string }): void {
  const program = shipped
    .replace("joinAddress: seed.ip }", `$&, ${joiners}`)
    .replace("return { base", `${own}\n$&`);
  project.write("index.ts", `import { local } from "@pulumi/command";\n${program}`);
}

beforeAll(async () => {
  shipped = project.read("index.ts");
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
});

// test/unit/components/cluster/resourceOptions.test.ts has the other options.
test("a refused option changes nothing", async () => {
  const before = await containersOf(stack);
  edit({ joiners: "{ parent: seed }" });
  const message = "error: index.ts gives joiners the option parent";
  expect(await pulumi.fail("preview")).toContain(message);
  const output = await pulumi.fail("up", ...atOnce, "--replace", "**::joiner-1");
  expect(output).toContain(message);
  expect(output).not.toMatch(/^ +at /m);
  expect(await containersOf(stack)).toEqual(before);
});

test("the advised alias brings back members that were deployed with a parent", async () => {
  const before = await containersOf(stack);
  const { deployment } = JSON.parse(await pulumi.succeed("stack", "export")) as {
    readonly deployment: { readonly resources: { urn: string; type: string; parent?: string }[] };
  };
  const ofType = (name: string) => deployment.resources.find(({ type }) => type.endsWith(name))!;
  ofType(":Joiners").parent = ofType(":Seed").urn;
  const state = JSON.stringify({ version: 3, deployment });
  const nested = () => "::serf:cluster:Seed$serf:cluster:Joiners";
  project.write("nested.json", state.replaceAll("::serf:cluster:Joiners", nested));
  await pulumi.succeed("stack", "import", "--file", "nested.json");
  edit({ joiners: "{ aliases: [{ parent: seed }] }" });
  await pulumi.succeed("up", ...atOnce);
  expect(await containersOf(stack)).toEqual(before);
});

test("joiners that depend on the seed are rolled with it, and a transform reaches their containers", async () => {
  const before = await containersOf(stack);
  const transform = `({ type, props, opts }) => type.endsWith(":Container") ? { props: { ...props, hostname: "mine" }, opts } : undefined`;
  edit({ joiners: `{ dependsOn: seed, transforms: [${transform}] }` });
  await pulumi.succeed("up", ...atOnce, "--config-path", "--config", "limits.memory=96");
  const after = await containersOf(stack);
  expect(Object.keys(before).filter((name) => after[name] === before[name])).toEqual([]);
  expect(await fieldOf(`serf-${stack}-joiner-2`, "Config.Hostname")).toBe("mine");
  expect(await fieldOf(`serf-${stack}-seed`, "Config.Hostname")).not.toBe("mine");
});

test("the advice of `stop` leads past a protected resource of the user's", async () => {
  const own = (options: string) => `new local.Command("mine", { create: "true" }, ${options});`;
  edit({ own: own("{ protect: true }") });
  await pulumi.succeed("up", ...atOnce, "--config", "joiners=0");
  const output = await project.refuse("stop", "--stack", stack);
  expect(output).toContain("remove the option protect of mine from index.ts");
  edit({ own: own("{}") });
  await project.succeed("start", "--stack", stack);
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
