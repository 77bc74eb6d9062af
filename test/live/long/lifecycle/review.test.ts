import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order: what a reviewer sees of each change, and Pulumi's own commands on members.

const stack = "e2e-review";
const config = {
  subnet: "172.31.216.0/24",
  gossipPort: 18610,
  rpcPort: 18611,
  joiners: 3,
  convergenceTimeout: 120,
};
const small = { memory: 96 };
const tagged = { ...config, joiners: 2, limits: small, tags: { rack: "a7" } };
const named = (part: string) => `serf-${stack}-${part}`;
const urnOf = (joiner: string) =>
  `urn:pulumi:${stack}::serf::serf:cluster:Joiners$docker:index/container:Container::${joiner}`;

const project = projectWith({ [stack]: config }, { timeout: 580_000 });

interface Step {
  readonly op: string;
  readonly urn: string;
  readonly detailedDiff?: Readonly<Record<string, unknown>> | null;
  readonly diffReasons?: readonly string[] | null;
}

/** Runs Pulumi on the stack without prompts. */
function pulumi(command: string, ...args: string[]): Promise<string> {
  const flags = ["up", "refresh"].includes(command) ? ["--yes", "--skip-preview"] : [];
  return project.succeed("pulumi", command, "--stack", stack, ...flags, ...args);
}

/** The steps of a preview as `operation type name: properties`. */
async function review(...args: string[]): Promise<string[]> {
  const output = await pulumi("preview", "--json", ...args);
  const { steps } = JSON.parse(output.slice(output.indexOf("{"))) as { steps: readonly Step[] };
  return steps
    .filter(({ op }) => op !== "same" && op !== "refresh")
    .map(({ op, urn, detailedDiff, diffReasons }) => {
      const [path = "", name = ""] = urn.split("::").slice(2);
      const type = path
        .split("$")
        .at(-1)!
        .replace(/^.*[:/]/, "");
      const properties = new Set([...Object.keys(detailedDiff ?? {}), ...(diffReasons ?? [])]);
      const list = [...properties].map((property) => property.replace(/[.[].*/s, ""));
      return `${op} ${type} ${name}: ${[...new Set(list)].sort().join(", ")}`.replace(/: $/, "");
    })
    .sort();
}

async function expectNothingToDo(...args: string[]): Promise<void> {
  expect(await review(...args)).toEqual([]);
}

// Each snapshot has all steps, so it also shows anything that the previous change has left to do.
describe("each change is shown member by member, and applied by the saved plan", () => {
  test.each<[string, () => unknown]>([
    ["three to five", () => project.configure(stack, { ...config, joiners: 5 })],
    ["five to two", () => project.configure(stack, { ...config, joiners: 2 })],
    [
      "another image",
      () => {
        const file = project.path("docker", "handlers", "load");
        writeFileSync(file, `${readFileSync(file, "utf8")}\n# another one\n`);
      },
    ],
    ["other limits", () => project.configure(stack, { ...config, joiners: 2, limits: small })],
    ["another tag", () => project.configure(stack, tagged)],
    ["a joiner removed", () => docker(["rm", "--force", named("joiner-2")])],
  ])("%s", async (name, change) => {
    await change();
    const plan = project.path("plan.json");
    const steps = await review("--save-plan", plan);
    await expect(`${steps.join("\n")}\n`).toMatchFileSnapshot(`review/${name}.txt`);
    await pulumi("up", "--plan", plan);
  });
});

test("a refresh finds nothing", async () => {
  await expectNothingToDo("--refresh");
  await pulumi("refresh");
  await expectNothingToDo();
});

// `quick/offline.test.ts` covers an engine that hangs or is absent.
test("a preview without changes warns once where the engine is not reached by SSH", async () => {
  const host = "ssh://nobody@127.0.0.1:1";
  project.variables = { DOCKER_HOST: host };
  const output = await project.succeed("preview", "--stack", stack).finally(() => {
    project.variables = {};
  });
  expect(output).toMatch(/\d+ unchanged/);
  expect(output).not.toMatch(/to (create|update|replace|delete)/);
  const warnings = output.match(/^ +warning: .*$/gm) ?? [];
  expect(warnings).toEqual([expect.stringMatching(/ssh/i)]);
  expect(warnings[0]).toContain(`DOCKER_HOST is ${host}, but no Docker engine answers there`);
});

test("a joiner missing from the state can be imported; the next start replaces only that one", async () => {
  const before = await containersOf(stack);
  await pulumi("state", "delete", urnOf("joiner-2"), "--target-dependents", "--yes");
  const parent = `urn:pulumi:${stack}::serf::serf:cluster:Joiners::joiners`;
  const provider = /urn:\S+::pulumi:providers:docker::default-engine::[\w-]+/.exec(
    await pulumi("stack", "export"),
  )![0];
  await pulumi(
    "import",
    ...["docker:index/container:Container", "joiner-2", before[named("joiner-2")]!],
    ...["--parent", `parent=${parent}`, "--provider", `docker=${provider}`],
    ...["--yes", "--skip-preview", "--protect=false", "--generate-code=false"],
  );
  // For an imported container the provider reads neither labels nor volumes.
  const steps = (await review()).filter((step) => / Container /.test(step));
  expect(steps).toEqual([expect.stringMatching(/^replace Container joiner-2\b/)]);
  await project.succeed("start", "--stack", stack);
  const after = await containersOf(stack);
  expect(after[named("joiner-1")]).toBe(before[named("joiner-1")]);
  expect(after[named("joiner-2")]).not.toBe(before[named("joiner-2")]);
});

test("a transform protects one joiner", async () => {
  const file = project.path("index.ts");
  const program = readFileSync(file, "utf8");
  const before = "  const images = declareImages(plan);";
  const transform = `  runtime.registerResourceTransform(({ name, props, opts }) =>
    name === "joiner-2" ? { props, opts: { ...opts, protect: true } } : undefined,
  );
`;
  expect(program).toContain(before);
  const imported = `import { runtime } from "@pulumi/pulumi";\n`;
  writeFileSync(file, imported + program.replace(before, transform + before));
  await pulumi("up");
  project.configure(stack, { ...tagged, joiners: 1 });
  const output = await project.refuse("pulumi", "preview", "--stack", stack);
  expect(output).toContain("joiner-2");
  expect(output).toContain("protect");

  project.configure(stack, tagged);
  writeFileSync(file, program);
  await pulumi("up");
  await expectNothingToDo();
});
