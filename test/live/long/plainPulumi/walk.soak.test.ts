import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { removeEmptyAttributes } from "../../../../cli/backend/stateFiles.ts";
import { pause } from "../../../../lib/system/run.ts";
import { randomNumbers } from "../../../support/random.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { Load } from "../../support/load.ts";
import { atOnce, containerUrn } from "../../support/plainPulumi.ts";
import { remainsOf } from "../../support/inspect.ts";
import type { Result } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";
import { idle, proxyTo, scriptedGroup, ScriptedStack } from "../apps/scripted.ts";
import { type Group, groups, Site, type Versions } from "./site.ts";

// A seeded random walk through Pulumi's own commands, on a site that is under load all the time. After every step:
// - exit code 0 of an `up` means that the declared versions answer;
// - no version is switched to that has never passed its health check, and no request fails;
// - the database's volume has never had two writers;
// - the database has its data and the configuration file of its own version, whatever the settings have tried with its volumes;
// - a proxy that has resolved the web app's name only once reaches it, and a worker that exits late is never released;
// - the review has not crashed, and has named the apps that the `up` then changed.

const seed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const steps = walkSteps(30);
const random = randomNumbers(seed);
const pick = <T>(items: readonly T[]) => items[Math.floor(random() * items.length)]!;

const stack = "e2e-plain-walk";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new Site(project, stack, 18_161);
const scripted = new ScriptedStack(project, stack);
const { pulumi } = site;

let declared: Versions = { web: "0", db: "0" };
/** Whether a release was killed with all its processes, and none has finished since. The database may then be down. */
let isReleaseAbandoned = false;
/** Whether the database has got another image since the last `up` that succeeded. A failure then does not restore it. */
let isUpgrading = false;

let worker = "0";

const volumes = { data: "/data", logs: "/logs" };
const losingVolumes = [
  { store: "/data", logs: "/logs" },
  { data: "/logs", logs: "/data" },
  { logs: "/logs" },
];

function declare(dbVolumes: object = volumes): void {
  project.write("db.conf", declared.db);
  const db = { volumes: dbVolumes, files: { "/data/db.conf": "./db.conf" } };
  const front = { port: 8000, check: "/", path: "/front", stripPath: true, after: ["web"] };
  site.declare(declared, 4, db, {
    front: scriptedGroup(proxyTo("web"), front),
    worker: scriptedGroup(isBad(worker) ? "sleep 3; exit 1" : idle, {
      environment: { worker },
      minUptime: 4,
    }),
  });
}

const inDatabase = (script: string) => scripted.exec("db", script);

const isBad = (version: string) => version.startsWith("bad");

function changeSomething(step: number): void {
  for (const group of groups) {
    const change = random();
    if (change < 0.15) declared = { ...declared, [group]: `bad-${step}` };
    else if (change < 0.55) declared = { ...declared, [group]: String(step) };
    else if (change < 0.7) {
      site.writeImage(group, String(step));
      isUpgrading ||= group === "db";
    }
  }
  const change = random();
  if (change < 0.1) worker = `bad-${step}`;
  else if (change < 0.2 || isBad(worker)) worker = String(step);
  declare();
}

const runningContainers = () => Promise.all(groups.map((group) => site.running(group)));

/** Runs an `up` of the whole stack, which must succeed if and only if all versions are good. */
async function fullUp(up: () => Promise<Result>): Promise<void> {
  const review = await site.review();
  const before = await runningContainers();
  const { code, output } = await up();
  expect(code === 0, output).toBe(![...Object.values(declared), worker].some(isBad));
  isReleaseAbandoned = false;
  if (code !== 0) {
    expect(output).toMatch(
      /the instance (\S+ does not answer|worker-1 exited)[^]*is still serving/,
    );
    const { web, db } = await site.answers();
    expect(output.includes("db may be down") ? [web] : [web, db]).not.toContain("down");
    return;
  }
  isUpgrading = false;
  expect(await site.answers()).toEqual(declared);
  const after = await runningContainers();
  expect(after.map(({ length }) => length)).toEqual([2, 1]);
  const changed = groups.filter((_, index) => String(before[index]) !== String(after[index]));
  expect(
    groups.filter((group) => review.includes(`The app of ${group}:`)),
    review,
  ).toEqual(changed);
}

async function targetedUp(group: Group, ...options: readonly string[]): Promise<void> {
  // The image as well, without which the containers would stay with the previous one.
  const targets = ["--target", `**::${group}-app*`, "--target", containerUrn(`${group}-*-app`)];
  const { code, output } = await pulumi.run("up", ...atOnce, ...targets, ...options);
  if (code === 0) expect((await site.answers())[group], output).toBe(declared[group]);
}

/** Stops an `up` at a random moment, in two of three cases during its release. */
async function interruptedUp(stop: (pid: number) => unknown): Promise<void> {
  const [awaitsRelease, delay] = [random() < 2 / 3, random() * 3000];
  const { child, ended } = pulumi.start("up", ...atOnce);
  const isRunning = () => child.exitCode === null;
  while (awaitsRelease && isRunning() && !isReleasing()) await pause(50);
  await Promise.race([ended, pause(delay)]);
  if (isRunning()) await stop(child.pid!);
  await ended;
  await expect.poll(isReleasing, { timeout: 60_000 }).toBe(false);
  // A killed Pulumi leaves its lock, and may leave a file of its backend empty.
  await removeEmptyAttributes({ PULUMI_BACKEND_URL: `file://${project.path(".serf", "state")}` });
  await pulumi.succeed("cancel", "--yes");
}

function isReleasing(): boolean {
  return readdirSync("/proc").some((pid) => {
    try {
      const isRelease = readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("programs/release");
      return isRelease && readlinkSync(`/proc/${pid}/cwd`) === project.dir;
    } catch {
      // Not a process, or it has exited.
      return false;
    }
  });
}

const operations: Readonly<Record<string, () => Promise<unknown>>> = {
  up: () => fullUp(() => pulumi.run("up", ...atOnce)),
  "up --refresh": () => fullUp(() => pulumi.run("up", "--refresh", ...atOnce)),
  "up --continue-on-error": () => fullUp(() => pulumi.run("up", "--continue-on-error", ...atOnce)),
  "up --plan": () =>
    fullUp(async () => {
      await pulumi.succeed("preview", "--save-plan", "plan.json");
      return await pulumi.run("up", "--plan", "plan.json", ...atOnce);
    }),
  "up that would lose data": async () => {
    declare(pick(losingVolumes));
    const output = await pulumi.fail("up", ...atOnce, ...pick([[], ["--refresh"]]));
    expect(output).toContain("groups.db.app would start without its data in /data");
  },
  refresh: () => pulumi.succeed("refresh", ...atOnce, ...pick([[], ["--run-program"]])),
  "up --target": () => targetedUp(pick(groups), ...pick([[], ["--target-dependents"]])),
  SIGINT: () => interruptedUp((pid) => process.kill(pid, "SIGINT")),
  "SIGKILL of Pulumi": () => interruptedUp((pid) => process.kill(pid, "SIGKILL")),
  "SIGKILL of all its processes": () =>
    interruptedUp(async (pid) => {
      await killTree(pid);
      isReleaseAbandoned = true;
    }),
};

async function expectInvariants(): Promise<void> {
  expect(await site.hadTwoWriters()).toBe(false);
  expect((await site.answers()).web).not.toContain("down");
  if (!isReleaseAbandoned && !isUpgrading) {
    expect(await site.liveBadContainers()).toEqual([]);
    await expect.poll(async () => (await site.answers()).db, { timeout: 10_000 }).not.toBe("down");
    expect(await inDatabase("cat /data/rows /data/db.conf")).toBe(
      `rows\n${(await site.answers()).db}`,
    );
  } else if ((await site.answers()).db === "down" || (await site.running("web")).length > 2) {
    expect(await project.exit(1, "status", "--stack", stack)).toMatch(
      /has not finished|db is down|db has not been released/,
    );
  }
}

beforeAll(async () => {
  for (const group of groups) site.writeImage(group, "first");
  declare();
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
  await inDatabase("echo rows > /data/rows");
});

test(
  `${steps} random steps keep the invariants (SERF_RANDOM_SEED=${seed})`,
  { timeout: steps * 120_000 },
  async () => {
    const loads = [site.url, `${site.url}front/`].map((url) => new Load(url, 2, 100));
    try {
      for (let step = 1; step <= steps; step++) {
        changeSomething(step);
        const [name, operation] = pick(Object.entries(operations));
        console.log(`${step}: ${name} with ${JSON.stringify({ ...declared, worker })}`);
        await operation();
        await expectInvariants();
      }
    } finally {
      for (const load of loads) expect.soft((await load.end()).failures).toEqual({});
    }
  },
);

test("a final `up` of good versions succeeds, and a destroy leaves only the data", async () => {
  declared = { web: "last", db: "last" };
  worker = "last";
  declare();
  await operations["up"]!();
  await pulumi.succeed("preview", "--expect-no-changes");
  await pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual(
    ["data", "logs"].map((name) => `volume serf-${stack}-db-1-${name}`),
  );
});
