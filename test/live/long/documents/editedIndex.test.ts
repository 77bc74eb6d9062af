// One stack, used as docs/reference/pulumi.md describes.
import { readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { codeBlocksIn } from "../../../unit/support/documents.ts";
import { fieldOf, remainsOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-edited-index";
const project = projectWith(
  { [stack]: { joiners: 3, helloPort: 18391, protect: true } },
  { isUp: false },
);
const pulumi = new PlainPulumi(project, stack);

beforeAll(async () => {
  const [, section] = readFileSync("docs/reference/pulumi.md", "utf8").split("## Editing index.ts");
  const [key, imports, body] = codeBlocksIn(section!).map(({ text }) => text);
  project.write("Pulumi.yaml", project.read("Pulumi.yaml").replace("\nconfig:\n", `$&  ${key!}\n`));
  project.write(
    "index.ts",
    `${imports!}\n${project.read("index.ts").replace(/return .*/, () => body!)}`,
  );
  await pulumi.select();
});

test("the manual's own container, output and key pass the policies, and work", async () => {
  await project.succeed("preview", "--stack", stack);
  await pulumi.succeed("up", ...atOnce);
  const url = await pulumi.succeed("stack", "output", "helloUrl");
  expect(url).toBe("http://127.0.0.1:18391\n");
  await expect.poll(async () => (await fetch(url)).text()).toBe("Hello\n");
  await pulumi.succeed("preview", "--expect-no-changes");
});

test.each([
  ["joiners=4", "joiner-4", 60],
  ["tags.zone=north", '+ zone: "north"', 70],
])("the diff of %s is short, and removes nothing", async (setting, shown, maxLines) => {
  const before = project.read(`Pulumi.${stack}.yaml`);
  const diff = await pulumi.succeed("preview", "--diff", "--config-path", "--config", setting);
  project.write(`Pulumi.${stack}.yaml`, before);
  expect(diff).toContain(shown);
  expect(diff).not.toMatch(/^ *- /m);
  // Pulumi always prints every input of a new resource.
  const rest = diff.replace(/^( +)\+ docker:.*\n(\1 .*\n)+/m, "");
  expect(rest.split("\n").length, diff).toBeLessThan(maxLines);
});

test("what a transform changes is no drift, and an edit by hand is undone even after a refresh", async () => {
  const transform = `pulumi.runtime.registerResourceTransform(({ type, props, opts }) => {
    if (!type.endsWith(":Container")) return undefined;
    const more = { envs: [...(props.envs ?? []), "TZ=UTC"], memory: 96, memorySwap: 96, cpuShares: 512, memoryReservation: 32, restart: "unless-stopped" };
    return { props: { ...props, ...more }, opts };
  });\n`;
  project.write("index.ts", project.read("index.ts").replace("export default", `${transform}$&`));
  await pulumi.succeed("up", ...atOnce);
  await project.succeed("drift", "--stack", stack);

  const edits = [
    ["--memory=64m", "Memory", String(96 * 2 ** 20)],
    ["--cpu-quota=20000", "CpuQuota", "100000"],
    ["--restart=no", "RestartPolicy.Name", "unless-stopped"],
  ] as const;
  const joiner = (index: number) => `serf-${stack}-joiner-${index + 1}`;
  for (const [index, [option]] of edits.entries()) await docker(["update", option, joiner(index)]);
  await pulumi.succeed("refresh", ...atOnce);
  await pulumi.succeed("up", ...atOnce);
  for (const [index, [, field, value]] of edits.entries()) {
    expect.soft(await fieldOf(joiner(index), `HostConfig.${field}`)).toBe(value);
  }
  await pulumi.succeed("preview", "--expect-no-changes");
});

test.each([
  ["at the top of index.ts", "export default", ""],
  ["that follows the seed", "return { base", "dependsOn: seed"],
])("an own resource %s that fails leaves no member down", async (_, place, options) => {
  const program = project.read("index.ts");
  const running = async () =>
    (await docker(["ps", "-q", `--filter=name=^serf-${stack}-(seed|joiner)`]))
      .split("\n")
      .filter(Boolean);
  // It fails at the worst moment, if there is one: as soon as a joiner is gone.
  const count = `$(docker ps -q --filter name=^serf-${stack}-joiner | wc -l)`;
  const create = `for i in $(seq 100); do [ ${count} = 3 ] || break; sleep 0.1; done; exit 1`;
  const failing = `new local.Command("failing", { create: ${JSON.stringify(create)} }, { ${options} });\n`;
  const imports = 'import { local } from "@pulumi/command";\n';
  project.write("index.ts", imports + program.replace(place, () => failing + place));
  const replaced = ["--replace", "**::joiner-*"];
  expect(await pulumi.fail("up", ...atOnce, ...replaced)).toContain("exit status 1");
  project.write("index.ts", program);
  expect(await running()).toHaveLength(4);
});

test("an own resource that waits for a new member does not hold it back", async () => {
  const program = project.read("index.ts");
  const create = `for i in $(seq 60); do docker exec serf-${stack}-joiner-4 true && exit; sleep 1; done; exit 1`;
  const waiting = `new local.Command("waiting", { create: ${JSON.stringify(create)} });\n`;
  const imports = 'import { local } from "@pulumi/command";\n';
  project.write("index.ts", imports + program.replace("return { base", (line) => waiting + line));
  const settings = ["joiners=4", "maxUnavailable=1", "limits.memory=112"];
  await pulumi.succeed(
    "up",
    ...atOnce,
    "--config-path",
    ...settings.flatMap((setting) => ["--config", setting]),
  );
  project.write("index.ts", program);
});

test("a refused destroy says what to do, and `npm stop` then removes the own container too", async () => {
  expect(await pulumi.fail("destroy", "--yes")).toContain("set-protect-false-and-run-up");
  await pulumi.succeed("up", ...atOnce, "--config", "protect=false");
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});
