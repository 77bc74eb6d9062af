import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { beforeAll, expect, test, vi } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventsDuring } from "../../support/engineEvents.ts";
import { containersOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";

// Rolls that are interrupted, or are not alone. The tests run in order. `rollout/company.test.ts` has the many cases.

const stack = "e2e-interrupted";
const named = (member: string) => `serf-${stack}-${member}`;
const members = ["db-1", "db-2", "db-3"].map(named);

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);
const otherFolder = temporaryFolder();
const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(seed);

let image: string;
let version = 0;

/** It takes two seconds to stop. */
const server = () => ({
  image,
  command: ["sh", "-c", "trap 'sleep 2; exit' TERM; sleep 9999 & wait"],
  minUptime: 1,
});

function configure(more: object = {}): void {
  const workload = {
    ...server(),
    environment: { VERSION: `${version}` },
    volumes: { data: "/data" },
  };
  const groups = { db: { count: 3, workload }, ...more };
  project.configure(stack, { joiners: 0, hostAgent: false, maxUnavailable: 1, groups });
}

function changeVersion(): void {
  version++;
  configure();
}

async function notRunning(names = members): Promise<string[]> {
  const running = (await docker(["ps", "--filter=status=running", "--format={{.Names}}"])).split(
    "\n",
  );
  return names.filter((name) => !running.includes(name));
}

/** Resolves when Pulumi begins to stop a member. */
async function firstStop(): Promise<void> {
  const filters = ["event=kill", `label=serf.stack=${stack}`].map((filter) => `--filter=${filter}`);
  const events = spawn("docker", ["events", "--format={{.Actor.Attributes.signal}}", ...filters]);
  for await (const text of events.stdout) if (String(text).includes("15")) break;
  events.kill();
}

/** The largest number of members that were stopped at once. */
async function mostDown(work: () => Promise<unknown>): Promise<number> {
  const down = new Set(await notRunning());
  const format = "{{.Action}} {{.Actor.Attributes.name}}";
  const sizes = (await eventsDuring(stack, ["die", "start"], format, work)).map((event) => {
    const [action, name] = event.split(" ");
    if (action === "start") down.delete(name!);
    else if (members.includes(name!)) down.add(name!);
    return down.size;
  });
  return Math.max(0, ...sizes);
}

beforeAll(async () => {
  image = await busyboxImage();
  configure();
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
});

test.each(["pulumi up", "npm start"])(
  `a roll of seed ${seed} keeps the budget and leaves no member down unnamed, when %s is interrupted`,
  async (command) => {
    changeVersion();
    let output = "";
    const interrupt = async () => {
      const stopping = firstStop();
      const { child, ended } =
        command === "npm start"
          ? project.start("start", "--stack", stack)
          : pulumi.start("up", ...atOnce);
      await stopping;
      await pause(random() * 7000);
      child.kill("SIGINT");
      const result = await ended;
      output = result.output;
      expect(result.code, output).not.toBe(0);
    };
    expect(await mostDown(interrupt)).toBe(1);
    expect(await pulumi.succeed("stack", "output", "members")).toContain(members[0]);
    const down = await notRunning();
    console.log(`${command} has left down: ${down.join() || "none"}`);
    if (command === "npm start") {
      expect(down, output).toEqual([]);
      expect(output).toMatch(/No member was left down.*Finishing \S+ first/s);
    }
    for (const name of down)
      expect(output).toMatch(new RegExp(`may be down: ${name}\\. \`npm start`));
  },
);

/** Runs `npm start` in a terminal, in which it presses Ctrl-C at these seconds after Pulumi has begun to stop a member. */
async function pressCtrlC(...moments: number[]): Promise<string> {
  changeVersion();
  const line = `stty cols 200 rows 50; npm start -- --stack ${stack}`;
  const stopping = firstStop();
  const env = Object.entries(process.env).filter(([name]) => !/^(PULUMI_|CI$|npm_)/.test(name));
  const terminal = spawn("script", ["--quiet", "--command", line, "/dev/null"], {
    cwd: project.dir,
    env: { ...Object.fromEntries(env), TERM: "xterm" },
  });
  let output = "";
  terminal.stdout.on("data", (text: Buffer) => (output += text.toString()));
  await stopping;
  for (const moment of moments) setTimeout(() => terminal.stdin.write("\x03"), moment * 1000);
  await once(terminal, "close");
  return output;
}

test.skipIf(process.platform !== "linux")(
  "so does Ctrl-C in a terminal, and a second one stops at once",
  async () => {
    expect(await pressCtrlC(0)).toMatch(/Finishing \S+-db-1 first.*No member was left down/s);
    expect(await notRunning()).toEqual([]);
    expect(await pressCtrlC(0, 1.5)).toMatch(/Finishing \S+-db-1 first.*received; cancelling/s);
    await project.succeed("start", "--stack", stack);
  },
);

test("an `up` waits for a backup that has another temporary folder, but not for one that was killed", async () => {
  await docker(
    ["exec", members[0]!, "sh", "-c", "head -c 200000000 /dev/urandom > /data/large"],
    60_000,
  );
  const before = await containersOf(stack);
  const startBackup = async (file: string) => {
    project.variables = { TMPDIR: otherFolder };
    const backup = project.start("backup", "db", `${otherFolder}/${file}`, "--stack", stack);
    project.variables = {};
    const isCopying = () => readdirSync(otherFolder).some((name) => name.endsWith(".partial"));
    await vi.waitUntil(isCopying, { timeout: 280_000 });
    const claims = ["volume", "ls", `--filter=label=serf.lock=serf/${stack}`];
    const pid = parseInt(await docker([...claims, '--format={{.Label "serf.lock.pid"}}']));
    return { ...backup, pid };
  };
  const { pid, ...backup } = await startBackup("first");
  // The copy lasts until the `up` has begun to wait.
  process.kill(pid, "SIGSTOP");
  const up = pulumi.start("up", ...atOnce);
  await vi
    .waitUntil(() => up.output().includes("Waiting for the backup"), { timeout: 120_000 })
    .finally(() => process.kill(pid, "SIGCONT"));
  expect(await Promise.all([backup.ended, up.ended])).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect(await containersOf(stack)).toEqual(before);

  const killed = await startBackup("second");
  process.kill(killed.pid, "SIGKILL");
  await killed.ended;
  expect(await pulumi.succeed("up", ...atOnce)).not.toContain("Waiting for");
  expect(await notRunning()).toEqual([]);
  expect(await docker(["volume", "ls", "--quiet", `--filter=label=serf.lock=serf/${stack}`])).toBe(
    "",
  );
});

test("an `up` that has lost the lock stops, and the next one finishes", async () => {
  changeVersion();
  const stopping = firstStop();
  const up = pulumi.start("up", ...atOnce);
  await stopping;
  const claims = await docker([
    "volume",
    "ls",
    "--quiet",
    `--filter=label=serf.lock=serf/${stack}`,
  ]);
  await docker(["volume", "rm", "--force", ...claims.trim().split("\n")], 60_000);
  const { code, output } = await up.ended;
  expect(output).toContain("This up has lost the stack's lock");
  expect(code).not.toBe(0);
  await pulumi.succeed("up", ...atOnce);
  expect(await notRunning()).toEqual([]);
});

test("a member that a user's resource stops counts against the budget, and is repaired first", async () => {
  const index = project.read("index.ts");
  const resource = `new local.Command("mine", { create: "sleep 14; docker stop ${members[2]!}" });\n`;
  project.write("index.ts", `import { local } from "@pulumi/command";\n${resource}${index}`);
  changeVersion();
  let output = "";
  expect(await mostDown(async () => (output = await pulumi.succeed("up", ...atOnce)))).toBe(1);
  expect(output).toMatch(/The members wait up to 120 s for mine.*no longer wait/s);
  project.write("index.ts", index);
});

test("a renamed group stops the one that has its host port, and an error says so", async () => {
  const group = (more: object = {}) => ({
    count: 1,
    workload: { ...server(), ports: ["19473:80"], ...more },
  });
  configure({ old: group() });
  await pulumi.succeed("up", ...atOnce);
  configure({ young: group({ command: "sh -c typo" }) });
  expect(await pulumi.fail("up", ...atOnce)).toContain(`${named("old-1")} was stopped so that`);
  configure({ old: group() });
  await pulumi.succeed("up", ...atOnce);
  expect(await notRunning([named("old-1")])).toEqual([]);
  configure({ young: group() });
  await pulumi.succeed("up", ...atOnce);
  await project.expectNoChange(stack);
});
