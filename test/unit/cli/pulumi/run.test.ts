import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { pulumi } from "../../../../cli/pulumi/run.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const own = vi.hoisted(() => ({ ownFolder: "/nonexistent" }));

vi.mock("../../../../lib/pulumi/ownFolder.ts", () => own);

let folder: string;

beforeEach(() => {
  own.ownFolder = folder = temporaryFolder();
  vi.spyOn(console, "log").mockReturnValue();
  vi.spyOn(console, "error").mockReturnValue();
});

afterEach(() => vi.restoreAllMocks());

test.each([
  [["up", "--stack", "prod"], true],
  [["up", "-s=prod"], true],
  [["--non-interactive", "-v=1", "preview", "-sprod"], true],
  [["-v", "1", "--color", "never", "up", "-s", "prod"], true],
  [["down", "--stack", "prod"], true],
  [["up", "-mfixes", "--yes"], false],
  [["up", "--stack", "prod", "--config-file", "other.yaml"], false],
  [["up", "--stack", "prod", "--config", "joiners=5"], false],
  [["preview", "--stack", "prod", "-c", "joiners=5"], false],
  [["config", "set", "a", "b", "--stack", "prod"], false],
])("whether %j gets a copy of prod's file, and never another", async (args, isCopied) => {
  // The last argument is the copy, if there is one.
  const script = `#!/bin/sh\nfor last; do :; done\necho "$#" > ${folder}/given\ncat "$last" >> ${folder}/given 2> /dev/null`;
  writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env["PATH"]!}`, PULUMI_BACKEND_URL: "s3://states" };
  await pulumi(args, env, { stdio: "ignore" });
  expect(readFileSync(join(folder, "given"), "utf8")).toBe(
    isCopied
      ? `${args.length + 2}\n${readFileSync("Pulumi.prod.yaml", "utf8")}`
      : `${args.length}\n`,
  );
});

const deadPid = 2 ** 30;
const job = { GITHUB_REPOSITORY: "acme/site", SERF_CONCURRENCY_GROUP: "deploy-prod" };

interface Backend {
  /** The value of the job's tag. Default: none. */
  readonly tag?: string;
  /** Who holds the locks, as Pulumi prints them. Default: as the previous run has left them. */
  readonly holders?: readonly string[];
  /** Shell commands for an `up` that gets the lock. Default: none. */
  readonly whileLocked?: string;
}

/** Runs an `up` with a fake Pulumi. Returns its exit code, and the commands that Pulumi got. */
async function up(variables: object, { tag, holders, whileLocked = "" }: Backend) {
  const [locks, calls] = [join(folder, "locks"), join(folder, "calls")];
  if (holders) writeFileSync(locks, holders.map((holder) => `created by me@${holder}\n`).join(""));
  writeFileSync(calls, "");
  const script = `#!/bin/sh
    echo "$*" | sed 's/ \\(--\\|serf:\\).*//' >> ${calls}
    case "$*" in
      "stack tag ls"*) echo '${JSON.stringify({ "serf:job": tag })}' ;;
      "stack export"*) echo '{ "deployment": { "pending_operations": [{}] } }' ;;
      "stack import"*) cat > ${folder}/imported ;;
      cancel*) rm ${locks} ;;
      up*)
        [ -s ${locks} ] && echo "error: the stack is currently locked by $(grep -c . ${locks}) lock(s). $(cat ${locks})" >&2 && exit 1
        ${whileLocked} ;;
    esac
    exit 0`;
  writeFileSync(join(folder, "pulumi"), script, { mode: 0o755 });
  const env = {
    PATH: `${folder}:${process.env["PATH"]!}`,
    PULUMI_BACKEND_URL: "s3://states",
    ...variables,
  };
  const code = await pulumi(["up", "--stack", "site"], env, {
    stdio: ["ignore", "ignore", "pipe"],
  });
  return { code, commands: readFileSync(calls, "utf8").trim().split("\n") };
}

const tag = `acme/site/deploy-prod 1 runner ${deadPid}`;
const ofJob = `runner (pid ${deadPid})`;
const oneAttempt = ["stack tag ls", "stack tag set", "up"];

test("a job that finds no lock runs nothing else that could write the state", async () => {
  expect(await up(job, { tag })).toEqual({ code: 0, commands: oneAttempt });
});

test("a job releases the lock of the previous job, clears its pending operations, and tries again", async () => {
  const { code, commands } = await up(job, { tag, holders: [ofJob] });
  expect(code).toBe(0);
  expect(commands.filter((name) => !name.startsWith("stack"))).toEqual(["up", "cancel", "up"]);
  expect(readFileSync(join(folder, "imported"), "utf8")).toContain('"pending_operations":[]');
});

test.each([
  ["another host", tag, [`laptop (pid ${deadPid})`]],
  ["another process", tag, [`runner (pid ${deadPid}1)`]],
  ["the previous job and somebody else", tag, [ofJob, "laptop (pid 7)"]],
  ["a job of another group", tag.replace("deploy-prod", "deploy-dev"), [ofJob]],
])("a job does not release the lock of %s", async (_, tag, holders) => {
  expect(await up(job, { tag, holders })).toEqual({ code: 1, commands: oneAttempt });
});

test("nor does anybody who is no job release that of a job", async () => {
  expect(await up({}, { tag, holders: [ofJob] })).toEqual({ code: 1, commands: ["up"] });
});

test("a process that has outlived its job keeps its lock", async () => {
  const holder = spawn(process.execPath, [
    "-e",
    "console.log(); setTimeout(() => {}, 60_000)",
    "pulumi",
  ]);
  onTestFinished(() => void holder.kill());
  await once(holder.stdout, "data");
  const [host, pid] = [hostname(), holder.pid!];
  const backend = {
    tag: `acme/site/deploy-prod 1 ${host} ${pid}`,
    holders: [`${host} (pid ${pid})`],
  };
  await expect(up(job, backend)).rejects.toThrow(`Another run (process ${pid})`);
  expect(existsSync(join(folder, "locks"))).toBe(true);
});

test("the next update releases the lock in a bucket with which a signal has killed Pulumi", async () => {
  const whileLocked = `echo "created by me@${hostname()} (pid $$)" > ${folder}/locks; kill -INT $$`;
  expect(await up({}, { whileLocked })).toEqual({ code: 130, commands: ["up"] });
  const { code, commands } = await up({}, {});
  expect([code, commands[1]]).toEqual([0, "cancel"]);
});

test("but not the lock of somebody else, which the killed Pulumi had not taken", async () => {
  await up({}, { whileLocked: "kill -INT $$" });
  const holders = [`${hostname()} (pid ${deadPid})`];
  expect(await up({}, { holders })).toEqual({ code: 1, commands: ["up"] });
});

test("in the embedded backend, the lock of a killed Pulumi is released at once", async () => {
  const locks = join(folder, "state/.pulumi/locks/organization/serf/site");
  mkdirSync(locks, { recursive: true });
  const backend = { PULUMI_BACKEND_URL: pathToFileURL(join(folder, "state")).href };
  const whileLocked = `echo "{ \\"pid\\": $$ }" > ${locks}/own.json && kill -INT $$`;
  expect(await up(backend, { whileLocked })).toEqual({ code: 130, commands: ["up"] });
  expect(existsSync(join(locks, "own.json"))).toBe(false);
});
