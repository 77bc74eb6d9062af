import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import type { Host } from "../../../workflows/runner.ts";
import { packedPackage } from "../../support/installedProgram.ts";
import { configText, removeRemains } from "../../support/project.ts";
import {
  backend,
  byHand,
  expectDone,
  github,
  host,
  machine,
  operateIn,
  origin,
  outcome,
  runFile,
} from "./runs.ts";
import { expectPage, Team, withoutEnvironments } from "./team.ts";

// A team follows docs/teams/pull-requests.md in a repository with infra/, pnpm and master. The tests run in order.

const stack = "e2e-subfolder";
const port = 18_626;
const settings = withoutEnvironments(stack);
const team = new Team(stack, settings);
const apply = `others (${stack}) / apply`;
const infra = join(origin.folder, "infra");
const locks = join(backend, ".pulumi", "locks", "organization", "serf", stack);

const dockerfile = `ARG RUNTIME_IMAGE=busybox:1.37
FROM \${RUNTIME_IMAGE}
COPY index.html /www/
CMD ["busybox", "httpd", "-f", "-p", "8000", "-h", "/www"]
`;

/** A change of the memory limit replaces every member, one at a time. */
const withMemory = (memory: number) => ({
  [`infra/Pulumi.${stack}.yaml`]: configText({
    dockerHost: host.address,
    hostAgent: false,
    convergenceTimeout: 180,
    joiners: 2,
    maxUnavailable: 1,
    limits: { memory },
    groups: { web: { count: 1, app: { build: "../web", port: 8000, check: "/", init: true } } },
    balancer: { port },
  }),
});

const type = (commands: string) =>
  operateIn(infra, "bash", "-ec", `pnpm() { corepack pnpm "$@"; }\n${commands}`);

beforeAll(async () => {
  await removeRemains(stack);
  origin.branch = "master";
  await origin.begin({ "web/Dockerfile": dockerfile, "web/index.html": "empty" });
  mkdirSync(infra);
  cpSync(await packedPackage(), join(infra, "serf-cluster.tgz"));
}, 900_000);

test("`init` names what pnpm has left out", async () => {
  await type("pnpm add --ignore-scripts ./serf-cluster.tgz");
  await expect(type("pnpm exec serf-cluster init")).rejects.toThrow("`pnpm add @pulumi/pulumi`");
});

test("the first pull request is reviewed, and its merge creates the stack", async () => {
  const page = readFileSync("docs/teams/pull-requests.md", "utf8");
  const [commands] = /^ +pnpm add[^]*? init --github$/m.exec(page)!;
  await type(commands.replace("TARBALL", "serf-cluster.tgz"));
  // The stack `dev` may be running on this machine.
  rmSync(join(infra, "Pulumi.dev.yaml"));
  await origin.commit(withMemory(100));

  const change = await team.propose({ "web/index.html": "first" });
  expect(change.comment).toMatch(/\d members join/);
  expectDone(await team.merge(change), "reviewed", apply);
  await expectPage(port, "first");
}, 1_200_000);

/** The limits of the running members, in MB. */
async function limits(): Promise<number[]> {
  const names = ["seed", "joiner-1", "joiner-2", "web-1"].map((name) => `serf-${stack}-${name}`);
  const format = "--format={{if .State.Running}}{{.HostConfig.Memory}}{{end}}";
  const read = (name: string) => docker(["inspect", format, name]).catch(() => "");
  return (await Promise.all(names.map(read))).map((bytes) => Number(bytes) / 2 ** 20);
}

/** Interrupts the deployment's step while a member is down. */
function halfway(interrupt: () => Promise<void> | void): Host {
  return async (step, job) => {
    const result = machine.host(step, job);
    if (!step.run?.includes("serf-cluster start")) return await result;
    await expect.poll(limits, { timeout: 300_000, interval: 100 }).toContain(0);
    await interrupt();
    return { ...(await result), isDone: false, isCancelled: true };
  };
}

/** Source: https://github.com/actions/runner/blob/main/src/Runner.Sdk/ProcessInvoker.cs */
async function cancelStep(): Promise<void> {
  const step = machine.step!;
  const exited = once(step, "exit").then(() => true);
  const signals = [
    ["SIGINT", 7500],
    ["SIGTERM", 2500],
    ["SIGKILL", 0],
  ] as const;
  for (const [signal, patience] of signals) {
    step.kill(signal);
    if (await Promise.race([exited, pause(patience, false)])) break;
  }
  await pause(5000);
  for (const stream of [step.stdout, step.stderr]) stream?.destroy();
}

/** Kills the processes that have inherited a job's variables, as the runner does when a job ends. */
function killJob(): void {
  for (const pid of readdirSync("/proc").filter(Number)) {
    try {
      const variables = readFileSync(`/proc/${pid}/environ`, "utf8");
      if (variables.includes(`RUNNER_TEMP=${machine.folder}/`))
        process.kill(Number(pid), "SIGKILL");
    } catch {
      // It has exited.
    }
  }
}

const lockFiles = () =>
  existsSync(locks) ? readdirSync(locks).filter((name) => name.endsWith(".json")) : [];

test("a cancelled deployment finishes its member, begins no other, and leaves no lock", async () => {
  const results = await team.merge(await team.propose(withMemory(120)), halfway(cancelStep));
  killJob();
  expect(outcome(results)).toEqual({ reviewed: "success", [apply]: "cancelled" });
  expect((await limits()).sort(), results[apply]!.log).toEqual([100, 100, 100, 120]);
  expect(lockFiles()).toEqual([]);
}, 1_200_000);

test("a runner that is lost leaves its lock", async () => {
  const trigger = await byHand({ stack });
  const results = await runFile("deploy.yml", trigger, settings, halfway(killJob));
  expect(outcome(results)).toEqual({ "by-hand / plan": "success", "by-hand / apply": "cancelled" });
  expect(lockFiles()).toHaveLength(1);
}, 1_200_000);

test("the next deployment releases that lock", async () => {
  const results = await team.merge(await team.propose({ "web/index.html": "next" }));
  expectDone(results, "reviewed", apply);
  expect(results[apply]!.log).toContain("Releasing the lock");
  expect(await limits()).toEqual([120, 120, 120, 120]);
  await expectPage(port, "next");
}, 1_200_000);

test("the nightly runs find no drift, and take down a review stack that was left", async () => {
  await team.leaveReviewStackOvernight(9104, "web/index.html");
}, 1_200_000);

test("a job releases neither the lock of anybody else, nor that of a process that has outlived its job", async () => {
  const group = `GITHUB_REPOSITORY=${github.name} SERF_CONCURRENCY_GROUP=deploy-${stack}`;
  const start = () => type(`${group} pnpm exec serf-cluster start --stack ${stack}`);
  const lock = (holder: object) => writeFileSync(join(locks, "a.json"), JSON.stringify(holder));
  mkdirSync(locks, { recursive: true });
  lock({ hostname: "laptop", pid: 1 });
  await expect(start()).rejects.toThrow(/currently locked.*@laptop/s);

  const { pid } = spawn("cat", { argv0: "pulumi" });
  onTestFinished(() => void process.kill(pid!));
  lock({ hostname: hostname(), pid });
  const job = `${github.name}/deploy-${stack} 1 ${hostname()} ${pid!}`;
  await type(`pnpm exec serf-cluster pulumi stack tag set serf:job "${job}" --stack ${stack}`);
  await expect(start()).rejects.toThrow(`Another run (process ${pid!})`);
  expect(lockFiles()).toEqual(["a.json"]);

  // On another of GitHub's runners, which have the same host name, any process can have that pid.
  rmSync(join(locks, "a.json"));
  await start();
});

test("after an upgrade, one command names the files that it would overwrite, and then does so", async () => {
  const file = "../.github/workflows/deploy.yml";
  writeFileSync(join(infra, file), "name: deploy\n");
  await origin.commit({});
  const message = await type("pnpm exec serf-cluster init --github").catch(String);
  expect(message.match(/\S+\.yml/g)).toEqual([file]);
  await type(/`(pnpm exec .*?)`/.exec(message)![1]!);
  expect(await origin.git("diff", "HEAD~", "--name-only")).toBe("");
});
