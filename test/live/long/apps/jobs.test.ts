import { beforeAll, expect, test } from "vitest";
import type { Status } from "../../../../cli/status/types.ts";
import { docker } from "../../../support/docker.ts";
import { eventually } from "../../support/hosts/eventually.ts";
import { fieldOf, remainsOf, containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";

// Jobs that run every minute, across releases and container failures. The tests run in order.

const stack = "e2e-jobs";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });

/** Logs each run to a volume, which outlives the releases. */
const report = `
minute=$(date +%H:%M)
echo "begin $VERSION $minute" | tee -a /data/runs
sleep "$SECONDS_TO_RUN"
echo "end $VERSION $minute" | tee -a /data/runs
exit "\${EXIT:-0}"
`;

interface Job {
  readonly version: number;
  readonly seconds?: number;
  readonly [setting: string]: unknown;
}

function configure({ version, seconds = 1, ...more }: Job, others: object = {}): void {
  const app = {
    build: "./report",
    schedule: "* * * * *",
    volumes: { data: "/data" },
    environment: { VERSION: version, SECONDS_TO_RUN: seconds },
    ...more,
  };
  project.configure(stack, {
    hostAgent: false,
    joiners: 0,
    groups: {
      web: { count: 1, app: { build: "./examples/web", port: 8000, check: "/" } },
      minutely: { count: 2, app },
      ...others,
    },
  });
}

const start = () => project.succeed("start", "--stack", stack);

async function status(): Promise<{ readonly code: number; readonly found: Status }> {
  const { code, output } = await project.run("status", "--stack", stack, "--json");
  return { code, found: JSON.parse(output) as Status };
}

async function jobNamed(group: string) {
  const { found } = await status();
  return found.jobs!.find((item) => item.group === group)!;
}

const clockNow = async () => (await containersWith(stack, { role: "clock" })).join();

const jobs = () => containersWith(stack, { role: "job" }, "--all");

/** Asks Docker, which answers much faster than `status`. */
const jobWith = async (filter: string) =>
  (await containersWith(stack, { role: "job" }, "--all", `--filter=${filter}`))[0];

/** What the runs have logged. */
async function runs(): Promise<string[]> {
  const volume = `serf-${stack}-minutely-1-data:/data`;
  const image = await fieldOf(`serf-${stack}-seed`, "Config.Image");
  const read = ["run", "--rm", "--user", "0", "--volume", volume, "--entrypoint", "cat", image];
  return (await docker([...read, "/data/runs"])).trim().split("\n");
}

/** Waits for a condition, which can take minutes if it depends on a run. */
const until = <T>(what: string, look: () => Promise<T | undefined>) =>
  eventually(`The ${what}`, 200_000, () => look().catch(() => undefined), 2000);

const begun = (text: string) =>
  until(`run ${text}`, async () => (await runs()).find((line) => line.startsWith(text)));

beforeAll(() => {
  const steps = ["USER 0", "COPY report /report", 'ENTRYPOINT ["sh", "/report"]'];
  project.writeImage("report", steps, { report });
});

test("a job runs once a minute in the whole cluster, and the status shows its last run and the next", async () => {
  configure({ version: 1 });
  await start();
  await begun("begin 1");
  await until("second run", async () => ((await runs()).length >= 4 ? true : undefined));
  const all = (await runs()).filter((line) => line.startsWith("begin"));
  expect(new Set(all).size).toBe(all.length);
  const { code, found } = await status();
  expect(found.jobs).toMatchObject([{ group: "minutely", exitCode: 0 }]);
  expect(code).toBe(0);
  const [job] = found.jobs!;
  expect(Date.parse(job!.next)).toBeGreaterThan(Date.parse(job!.started!));
  expect(await project.succeed("logs", "minutely", "--stack", stack)).toContain("end 1");
  expect(await project.succeed("drift", "--stack", stack)).toContain("nothing differs");
});

test("a release lets a running job finish, and does not wait for it", async () => {
  configure({ version: 2, seconds: 45 });
  await start();
  const first = await begun("begin 2");
  const clock = await clockNow();
  configure({ version: 3 });
  await start();
  expect(await clockNow()).toBe(clock);
  await begun(first.replace("begin", "end"));
  await begun("begin 3");
  const all = (await runs()).filter((line) => line.startsWith("begin"));
  const minutes = all.map((line) => line.split(" ")[2]);
  expect(new Set(minutes).size).toBe(minutes.length);
  // What the scheduler no longer needs is removed, along with its image.
  await until("removal of the previous container", async () =>
    (await jobs()).length === 1 ? true : undefined,
  );
  expect(await project.succeed("preview", "--stack", stack)).toMatch(/No changes|unchanged/);
});

const overlong = { version: 4, seconds: 600, runTimeout: 5, stopTimeout: 1 };

test("a run that takes too long is stopped", async () => {
  configure(overlong);
  await start();
  await begun("begin 4");
  await until("kill", () => jobWith("exited=137"));
  await until("run that was stopped", async () => {
    const { isRunning, exitCode } = await jobNamed("minutely");
    return !isRunning && exitCode === 137 ? true : undefined;
  });
  // The next run does not hide it.
  await until("next run", () => jobWith("status=running"));
  expect(await project.exit(1, "status", "--stack", stack)).toContain("was stopped by runTimeout");
});

async function nextRun(): Promise<void> {
  const before = (await runs()).length;
  await until("next run", async () => ((await runs()).length > before ? true : undefined));
}

test("a scheduler that exits is restarted, and a job keeps running", async () => {
  await until("end of the run", () => jobWith("exited=137"));
  process.kill(Number(await fieldOf(await clockNow(), "State.Pid")), "SIGKILL");
  await nextRun();
});

test("a job whose container is gone is recreated, and one whose executable is missing is reported with Docker's error", async () => {
  await docker(["rm", "--force", ...(await jobs())]);
  expect((await status()).found.faults).toMatchObject([{ found: "removed" }]);
  project.writeImage("empty", []);
  // The program might be in the volume, so nothing refuses the job before it starts.
  const app = {
    schedule: "@yearly",
    build: "./empty",
    command: ["/report"],
    volumes: { bin: "/opt" },
  };
  configure(overlong, { missing: { count: 1, app } });
  await start();
  await nextRun();
  await project.refuse("shell", "--stack", stack, "clock", "run", "missing");
  expect(await project.exit(1, "status", "--stack", stack)).toMatch(
    /missing cannot start: .*\/report/,
  );
});

test("a stop leaves nothing but the data", async () => {
  await project.succeed("stop", "--yes", "--stack", stack);
  const left = (await remainsOf(stack)).filter((leftover) => !leftover.startsWith("volume"));
  expect(left).toEqual([]);
});
