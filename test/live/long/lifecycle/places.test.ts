import { execFile } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// Locations and formats in which users may keep the configuration, the state and the clone. The tests run in order.

const stack = "e2e-places";
const other = "e2e-places-renamed";
const config = { subnet: "172.31.212.0/24", gossipPort: 18121, rpcPort: 18131, joiners: 1 };
const file = `Pulumi.${stack}.yaml`;
/** Written by hand: without prefixes, with a merge key, numbers and comments. */
const text = `# Ours.
base: &base { retainData: true } # for all
config:
  <<: *base
  subnet: ${config.subnet}
  serf:gossipPort:   ${config.gossipPort}
  rpcPort: ${config.rpcPort}
  joiners: 1
`;

const project = projectWith({ [stack]: config }, { isUp: false });
const clone = projectWith({}, { isUp: false });
const expectNoChange = () => project.expectNoChange(stack);

beforeAll(async () => {
  project.write(file, text);
  await project.succeed("start", "--stack", stack);
});

test.each([
  ["after the command", ["preview", `-s=${stack}`]],
  ["before it", ["--non-interactive", "-v=1", "preview", `-s${stack}`, "--save-plan=plan.json"]],
])("Pulumi gets its options unchanged, and the file stays as it was: %s", async (_, args) => {
  const output = await project.succeed("pulumi", ...args);
  expect(output).toContain(`Previewing update (${stack})`);
  expect(output).toMatch(/\d+ unchanged/);
  expect(project.read(file)).toBe(text);
});

test("the plan that was just saved is applied by another run", async () => {
  await project.succeed("pulumi", "up", ...atOnce, "--plan=plan.json", "--stack", stack);
  expect(project.read(file)).toBe(text);
});

test("an option that npm has consumed is reported, and nothing is done", async () => {
  const before = await containersOf(stack);
  const stop = promisify(execFile)("npm", ["stop", `--stack=${stack}`], { cwd: project.dir });
  const { stderr } = (await stop.catch((error: unknown) => error)) as { stderr: string };
  expect(stderr).toContain(`\`npm stop -- --stack ${stack}\``);
  expect(await containersOf(stack)).toEqual(before);
});

test("a moved clone keeps working, also when the key is rotated", async () => {
  const keyring = () => readFileSync(project.path(".serf", "host", stack, "keyring"), "utf8");
  const [pid, before] = [project.hostAgentPid(stack), keyring()];
  const containers = await containersOf(stack);
  project.moveTo(`${project.dir}-moved`);
  expect(await project.succeed("drift", "--stack", stack)).toContain("nothing differs");
  await project.succeed("rotateKey", "--stack", stack);
  expect(keyring()).not.toBe(before);
  expect(await containersOf(stack)).toEqual(containers);
  expect(project.hostAgentPid(stack)).toBe(pid);
});

test("a stack renamed while it is up is reported, and works again when it is renamed back", async () => {
  const before = await containersOf(stack);
  await project.succeed("pulumi", "stack", "rename", other, "--stack", stack);
  for (const command of ["start", "preview", "drift", "rotateKey"]) {
    const { code, output } = await project.run(command, "--stack", other);
    expect(code, command).toBe(command === "drift" ? 2 : 1);
    expect(output).toContain(`Stack ${other} was called ${stack}`);
  }
  await project.succeed("pulumi", "stack", "rename", stack, "--stack", other);
  await expectNoChange();
  expect(await containersOf(stack)).toEqual(before);
});

test("a renamed stack can be destroyed under its new name, and keeps its data as the file without prefixes says", async () => {
  await project.succeed("pulumi", "stack", "rename", other, "--stack", stack);
  await project.succeed("stop", "--stack", other);
  expect(await remainsOf(stack)).toEqual([`volume serf-${stack}-data`]);
  await docker(["volume", "rm", `serf-${stack}-data`]);
  expect(readdirSync(project.path(".serf"))).not.toContain("host");
});

test("a compressed state is read, and replaced by its backup when it is damaged", async () => {
  project.configure(stack, config);
  project.variables = { PULUMI_DIY_BACKEND_GZIP: "true" };
  await project.succeed("start", "--stack", stack);
  await project.succeed("start", "--stack", stack);
  const state = project.path(".serf/state/.pulumi/stacks/serf", `${stack}.json.gz`);
  truncateSync(state, 500);
  const output = await project.exit(1, "start", "--stack", stack);
  expect(output).toContain(`state of stack ${stack} is damaged`);
  const [, from, to] = /cp (\S+) (\S+)/.exec(output)!;
  await run("cp", [project.path(from!), project.path(to!)]);
  await project.succeed("start", "--stack", stack);
  await expectNoChange();
  await project.succeed("stop", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
});

test("relative paths of state and passphrase start from the folder where the command was typed", async () => {
  const folder = project.path("somewhere");
  mkdirSync(`${folder}/mystate`, { recursive: true });
  writeFileSync(`${folder}/pass.txt`, "secret");
  project.variables = {
    INIT_CWD: folder,
    PULUMI_BACKEND_URL: "file://./mystate",
    PULUMI_CONFIG_PASSPHRASE_FILE: "./pass.txt",
  };
  await project.succeed("start", "--stack", stack);
  expect(readdirSync(`${folder}/mystate/.pulumi/stacks/serf`)).toContain(`${stack}.json`);
  await expectNoChange();
  writeFileSync(`${folder}/pass.txt`, "another");
  const { output } = await project.run("start", "--stack", stack);
  expect(output).toContain(`a different passphrase from the one in ${folder}/pass.txt`);
  writeFileSync(`${folder}/pass.txt`, "secret");
});

test("`pulumi destroy` in another clone with the same backend also stops the host agent", async () => {
  const backend = project.path("somewhere", "mystate");
  clone.variables = { PULUMI_BACKEND_URL: `file://${backend}`, PULUMI_CONFIG_PASSPHRASE: "secret" };
  clone.write(file, project.read(file));
  const pid = project.hostAgentPid(stack)!;
  expect(existsSync(`/proc/${pid}`)).toBe(true);
  await clone.succeed("pulumi", "destroy", ...atOnce, "--stack", stack);
  expect(existsSync(`/proc/${pid}`)).toBe(false);
  expect(await remainsOf(stack)).toEqual([]);
});
