// A CI job without the secret PULUMI_CONFIG_PASSPHRASE, on a shared backend. The tests run in order.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

const [stack, unused] = ["e2e-empty-passphrase", "e2e-empty-passphrase-new"];
const config = { joiners: 0, hostAgent: false };
const project = projectWith({ [stack]: config, [unused]: config }, { isUp: false });
const backend = temporaryFolder();
const stateOf = (name: string) => join(backend, ".pulumi/stacks/serf", `${name}.json`);
const refusal = "Add the secret PULUMI_CONFIG_PASSPHRASE";

function use(place: "CI" | "own machine", passphrase: string): void {
  project.variables = {
    CI: String(place === "CI"),
    PULUMI_BACKEND_URL: `file://${backend}`,
    PULUMI_CONFIG_PASSPHRASE: passphrase,
  };
}

function type(line: string): Promise<string> {
  const env = { ...process.env, INIT_CWD: project.dir, ...project.variables };
  return run("sh", ["-c", `cd '${project.dir}' && ${line}`], { env, timeout: 280_000 });
}

const keyring = () => docker(["exec", `serf-${stack}-seed`, "cat", "/etc/serf/config/keyring"]);

test("the workflows' commands create no stack, and the review names the secret", async () => {
  use("CI", "");
  expect(await project.refuse("pulumi", "stack", "select", "--create", stack)).toContain(refusal);
  await project.refuse("preview", "--stack", stack, "--markdown", "review.md");
  expect(project.read("review.md")).toContain(refusal);
  expect(await project.refuse("start", "--stack", stack)).toContain(refusal);
  expect(existsSync(stateOf(stack))).toBe(false);
});

test("plain Pulumi creates the stack, but deploys nothing", async () => {
  const plain = `pulumi stack init ${unused} && ! pulumi up --yes --skip-preview --stack ${unused}`;
  expect(await type(`eval "$(npm run --silent setup -- --env)" && ${plain}`)).toContain(refusal);
  expect(readFileSync(stateOf(unused), "utf8")).not.toMatch(/ciphertext|docker:/);
});

test("once the secret is set, the printed command opens a stack that was never deployed", async () => {
  use("CI", "the secret");
  const preview = ["--stack", unused, "--save-plan", "plan.json"];
  const advice = await project.refuse("preview", ...preview);
  await type(/encrypt the state again: (.*)/.exec(advice)![1]!);
  await project.succeed("preview", ...preview);
});

test("an empty passphrase works on one's own machine, and the printed commands secure that stack", async () => {
  use("own machine", "");
  await project.succeed(
    "pulumi",
    "config",
    "set",
    "--stack",
    stack,
    "--secret",
    "--path",
    "secrets.a",
    "hush",
  );
  await project.succeed("start", "--stack", stack);
  const exposed = await keyring();

  use("CI", "the secret");
  const advice = await project.refuse("start", "--stack", stack);
  const commands = [...advice.matchAll(/^ {2}\d\. [^:\n]+: (.*)$/gm)].map(([, line]) => line!);
  expect(commands, advice).toHaveLength(2);
  expect(readFileSync("docs/teams/state.md", "utf8")).toContain(
    commands[0]!.replace(stack, "prod"),
  );
  use("own machine", "the secret");
  for (const line of commands) await type(line);
  expect(await keyring()).not.toBe(exposed);

  use("CI", "the secret");
  await project.expectNoChange(stack);
  use("own machine", "");
  expect(
    await project.refuse("pulumi", "stack", "export", "--show-secrets", "--stack", stack),
  ).toContain("incorrect passphrase");
});
