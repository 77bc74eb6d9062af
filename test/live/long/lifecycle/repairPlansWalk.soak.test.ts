import { beforeAll, expect, test } from "vitest";
import { pause } from "../../../../lib/system/run.ts";
import { docker } from "../../../support/docker.ts";
import { randomNumbers } from "../../../support/random.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { walkSteps } from "../../support/walks.ts";

// A seeded random walk that breaks a stack, and deploys a new version as the workflows do. Whatever has happened to the
// members, a plan that is saved with the engine applies, and leaves no drift.

const randomSeed = Number(process.env["SERF_RANDOM_SEED"] ?? 1);
const random = randomNumbers(randomSeed);

const stack = "e2e-repair-plans";
const program = { build: "web", port: 8000, volumes: { data: "/data" }, stopTimeout: 1 };
const groups = { web: { count: 1, app: program }, worker: { count: 2, workload: program } };
const project = projectWith(
  { [stack]: { joiners: 0, maxUnavailable: 1, hostAgentIn: "container", groups } },
  { isUp: false, timeout: 580_000 },
);
const [seed, worker] = [`serf-${stack}-seed`, `serf-${stack}-worker-1`];
const findApp = async () => (await containersWith(stack, { role: "app" }))[0]!;
const remove = (containers: readonly string[]) => docker(["rm", "--force", ...containers], 60_000);

/** The program exits after the seconds in a file of its data that names its version. */
function writeVersion(version: number): void {
  const script = `busybox httpd -p 8000; busybox sleep "$(busybox cat /data/crash-${version} || echo 1d)"; exit 1`;
  const steps = [
    `ENV VERSION=${version}`,
    "COPY run /run-version",
    'CMD ["busybox", "sh", "/run-version"]',
  ];
  project.writeImage("web", steps, { run: script });
}

async function crashAfter(seconds: number, container: string): Promise<void> {
  await docker([
    "exec",
    "--user=0",
    container,
    "sh",
    "-c",
    `echo ${seconds} >/data/crash-$VERSION`,
  ]);
  await docker(["restart", "--time=1", container], 60_000);
  await pause(20_000);
}

const incidents: Readonly<Record<string, () => Promise<unknown>>> = {
  "a workload crashes at once": () => crashAfter(0, worker),
  "a workload crashes after a while": () => crashAfter(12, worker),
  "an app crashes at once": async () => crashAfter(0, await findApp()),
  "an app crashes after a while": async () => crashAfter(12, await findApp()),
  "the seed is stopped": () => docker(["stop", seed], 60_000),
  "a workload is gone": () => remove([worker]),
  "the containers and the network are gone": async () => {
    await remove(await containersWith(stack, {}));
    await docker(["network", "rm", `serf-${stack}`]);
  },
};

const shuffled = Object.keys(incidents)
  .map((name) => ({ name, rank: random() }))
  .sort((a, b) => a.rank - b.rank);
const walk = Array.from({ length: walkSteps(shuffled.length) }, (_, step) => ({
  incident: shuffled[step % shuffled.length]!.name,
  version: step + 1,
}));

beforeAll(async () => {
  writeVersion(0);
  await project.succeed("start", "--stack", stack);
});

test.each(walk)(`with seed ${randomSeed}, a plan applies when $incident`, async (step) => {
  await incidents[step.incident]!();
  writeVersion(step.version);
  await project.succeed("preview", "--stack", stack, "--summary", "--save-plan", "plan.json");
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  expect(await project.run("drift", "--stack", stack)).toMatchObject({ code: 0 });
});

test("a plan applies if it replaces a workload that has crashed since", async () => {
  const version = walk.length + 1;
  writeVersion(version);
  // As an offline plan does, this one takes every member for healthy.
  await project.succeed("preview", "--stack", stack, "--summary", "--save-plan", "plan.json");
  await crashAfter(0, worker);
  await project.succeed("start", "--stack", stack, "--plan", "plan.json");
  expect(await project.run("drift", "--stack", stack)).toMatchObject({ code: 0 });
});
