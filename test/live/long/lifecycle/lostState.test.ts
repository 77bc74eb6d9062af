import { execFile, spawn as startProcess } from "node:child_process";
import { existsSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { startTimeOf } from "../../../../lib/system/startTime.mjs";
import { labelsOf } from "../../../../lib/naming/labels.ts";
import { run } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { containersOf, fieldOf, remainsOf } from "../../support/inspect.ts";
import { Project } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";

// The tests run in order: the state is deleted with its project, is damaged, cannot be decrypted, and is lost.

const stack = "e2e-drift-state";
const config = { subnet: "172.31.211.0/24", gossipPort: 18101, rpcPort: 18111, joiners: 1 };
const named = (part: string) => `serf-${stack}-${part}`;
const [seed, joiner] = ["seed", "joiner-1"].map(named) as [string, string];

const project = projectWith({ [stack]: config }, { isUp: false });

/** Pulumi's file with the stack's state. */
const stateFile = () =>
  project.path(".serf", "state", ".pulumi", "stacks", "serf", `${stack}.json`);

test("after the project's folder is deleted, a stop from another one ends the host agent too, and the stack starts again", async () => {
  const deleted = new Project();
  onTestFinished(() => rmSync(deleted.dir, { recursive: true, force: true }));
  deleted.configure(stack, config);
  await deleted.succeed("start", "--stack", stack);
  const agent = deleted.hostAgentPid(stack)!;
  const state = await fieldOf(seed, "Config.Labels | json");
  const identity = (JSON.parse(state) as Record<string, string>)["serf.state"]!;
  rmSync(deleted.dir, { recursive: true });
  await project.succeed("stop", "--yes", "--state", identity, "--stack", stack);
  expect([await remainsOf(stack), startTimeOf(agent)]).toEqual([[], undefined]);
  await project.succeed("start", "--stack", stack);
});

let intact: Record<string, string>;

test("a damaged state is reported with the recovery options, which include its backup", async () => {
  intact = await containersOf(stack);
  truncateSync(stateFile(), 1000);
  let advice = "";
  for (const command of ["stop", "drift", "preview", "start"]) {
    const { code, output } = await project.run(command, "--stack", stack);
    expect(code, command).toBe(command === "drift" ? 2 : 1);
    expect(output).toMatch(
      /state of stack e2e-drift-state is damaged: \S+e2e-drift-state\.json is not JSON/,
    );
    expect(output).toContain(`npm stop -- --stack ${stack} --yes`);
    advice = output;
  }
  const [, from, to] = /cp (\S+) (\S+)/.exec(advice)!;
  await run("cp", [project.path(from!), project.path(to!)]);
});

test("a missing or wrong passphrase is reported", async () => {
  const file = project.path(".serf", "passphrase");
  renameSync(file, `${file}.kept`);
  for (const command of ["start", "stop"]) {
    expect(await project.exit(1, command, "--stack", stack)).toMatch(
      /encrypted with a passphrase, and \S+\.serf\/passphrase is missing/,
    );
  }
  expect(existsSync(file)).toBe(false);
  writeFileSync(file, "another");
  expect(await project.exit(1, "start", "--stack", stack)).toMatch(
    /a different passphrase from the one in \S+\.serf\/passphrase/,
  );
  renameSync(`${file}.kept`, file);
});

test("nothing of the state is lost after that, even if Pulumi was killed while it wrote the state's attributes", async () => {
  truncateSync(`${stateFile()}.attrs`);
  await project.succeed("start", "--stack", stack);
  await project.expectNoChange(stack);
  expect(await containersOf(stack)).toEqual(intact);
});

test("with a lost state, start lists the conflicting objects, and stop asks before removing them", async () => {
  await runDatabase();
  const before = await remainsOf(stack);
  rmSync(project.path(".serf", "state"), { recursive: true });
  const start = await project.exit(1, "start", "--stack", stack);
  expect(start).toMatch(/the engine has the stack \S+ of .+, with its state in file:/);
  expect(start).toContain(`npm stop -- --stack ${stack}`);
  const lost = await project.exit(1, "drift", "--json", "--stack", stack);
  // The owner is printed on standard error, which comes last here.
  const [rows, whose] = lost.split(/^(?=The engine has )/m) as [string, string];
  expect(whose).toMatch(/^The engine has the stack .* of .*, which is not the current state\.$/m);
  expect((JSON.parse(rows) as { what: string }[]).map(({ what }) => what)).toContain(
    `container ${seed}`,
  );
  const unasked = await project.exit(1, "stop", "--stack", stack);
  expect(unasked).toContain(`  - container ${joiner}\n`);
  expect(unasked).toContain("The host agent runs as process");
  expect(unasked).toContain("Nothing was removed.");
  const declined = await answer("n");
  expect(declined.code).toBe(1);
  expect(declined.output).toContain("Nothing was removed.");
  expect(await remainsOf(stack)).toEqual(before);

  const agent = project.hostAgentPid(stack)!;
  const log = promisify(execFile)("docker", ["logs", "--follow", seed]);
  expect((await answer("y")).code).toBe(0);
  // The host agent leaves while others can still hear it.
  const { stdout, stderr } = await log;
  expect(stdout + stderr).toContain(`EventMemberLeave: ${named("host")}`);
  expect(await remainsOf(stack)).toEqual([`volume ${saved}`]);
  expect(startTimeOf(agent)).toBeUndefined();
  expect(existsSync(project.path(".serf", "host", stack))).toBe(false);
  expect(await project.succeed("stop", "--stack", stack)).toContain("there is nothing to remove");
});

/** The volume that stores this app's data. */
const saved = `${joiner}-rows`;

/** Runs an app as the released version did: with an anonymous volume for the image's data folder. */
async function runDatabase(): Promise<void> {
  const format = '{{.Image}} {{index .Config.Labels "serf.state"}}';
  const found = await docker(["inspect", "--format", format, joiner]);
  const [image = "", state = ""] = found.trim().split(" ");
  const own = { ...labelsOf("serf", stack, state), "serf.role": "app", "serf.member": joiner };
  const labels = Object.entries(own).map(([key, value]) => `--label=${key}=${value}`);
  const options = ["--user=0", "--volume=/rows", "--stop-timeout=1", "--entrypoint=sh"];
  const script = "echo first >/rows/table; exec sleep 1000000";
  await docker(["run", "--detach", ...labels, ...options, image, "-c", script]);
}

/** Runs `stop` in a terminal and types this answer. */
async function answer(text: string): Promise<{ code: number; output: string }> {
  const command = `${process.execPath} cli/setup/run.mjs cli/stop.ts --stack ${stack}`;
  const child = startProcess("script", ["-qec", command, "/dev/null"], { cwd: project.dir });
  let output = "";
  let isAnswered = false;
  child.stdout.on("data", (data: Buffer) => {
    output += data.toString();
    if (isAnswered || !output.includes("[y/N]")) return;
    isAnswered = true;
    child.stdin.write(`${text}\n`);
  });
  const code = await new Promise<number>((resolve) =>
    child.once("exit", (code) => resolve(code ?? 1)),
  );
  expect(output).toContain("Remove all of it? [y/N]");
  return { code, output };
}

test("a stack with a damaged state is removed by its labels, and the state is moved away", async () => {
  await project.succeed("start", "--stack", stack);
  const image = await fieldOf(seed, "Image");
  const read = ["run", "--rm", "--entrypoint=cat", `--volume=${saved}:/rows`, image, "/rows/table"];
  expect(await docker(read)).toBe("first\n");
  await docker(["volume", "rm", saved]);
  truncateSync(stateFile(), 1000);
  const damaged = readFileSync(stateFile(), "utf8");
  const output = await project.succeed("stop", "--yes", "--stack", stack);
  expect(await remainsOf(stack)).toEqual([]);
  const [, folder] = /The unreadable state was moved to (\S+)\./.exec(output)!;
  expect(readFileSync(project.path(folder!, `${stack}.json`), "utf8")).toBe(damaged);
  expect(await project.succeed("stop", "--stack", stack)).toContain("there is nothing to remove");
});
