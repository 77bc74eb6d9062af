/** Pulumi's selected stack and its salts, with the real CLI. Nothing is deployed. */
import { expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { projectWith } from "../../support/stack.ts";

const stack = "e2e-selection";
const file = `Pulumi.${stack}.yaml`;
const project = projectWith({ [stack]: { joiners: 1 } }, { isUp: false });

/** Runs a command in a terminal, and returns its output whatever its exit code. */
function inTerminal(command: string): Promise<string> {
  const line = `cd ${project.dir} && ${process.execPath} cli/setup/run.mjs cli/${command}; true`;
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([key]) => !key.startsWith("PULUMI_")),
  );
  return run("script", ["-qec", line, "/dev/null"], { env, timeout: 120_000 });
}

test("another clone's salt keeps no script from creating a stack, and stays in the file", async () => {
  const text = `${project.read(file)}encryptionsalt: v1:AAAAAAAAAAA=:v1:AAAAAAAAAAAAAAAA:${"A".repeat(30)}==\n`;
  project.write(file, text);
  await project.succeed("pulumi", "stack", "init", stack, "--no-select");
  await project.succeed("preview", "--offline", "-s", stack);
  await project.succeed("preview", "--offline", "--summary", "-s", stack);
  expect(project.read(file)).toBe(text);
});

test("a secret that is set gets this clone's salt", async () => {
  const set = ["config", "set", "--secret", "--path", "secrets.token", "value"];
  await project.succeed("pulumi", ...set, "-s", stack);
  expect(project.read(file)).toMatch(/^encryptionsalt: v1:(?!AAAA)/m);
  await project.succeed("preview", "--offline", "-s", stack);
});

test("only the user's own selection is followed, and needs a terminal for a change", async () => {
  project.configure(`${stack}-3`, { joiners: 1 });
  const text = project.read(`Pulumi.${stack}-3.yaml`);
  await project.succeed("pulumi", "config", "-s", `${stack}-3`);
  expect(project.read(`Pulumi.${stack}-3.yaml`)).toBe(text);
  expect(await inTerminal("members.ts")).not.toContain("selected");
  await project.succeed("pulumi", "stack", "select", stack);
  expect(await inTerminal("members.ts")).toContain(`No container of stack ${stack}`);
  expect(await project.refuse("stop")).toContain(`stack ${stack} selected`);
});

test("the selection outlasts another stack's creation and removal", async () => {
  project.configure(`${stack}-2`, { joiners: 1 });
  await inTerminal(`pulumi.ts config -s ${stack}-2`);
  expect(await inTerminal(`stop.ts -s ${stack}-2`)).toContain("is removed");
  expect(await project.succeed("pulumi", "stack", "--show-name")).toBe(`${stack}\n`);
});
