import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithResults,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { ScriptedStack } from "../apps/scripted.ts";

// The workloads of 0.6.0 have their images' folders in anonymous volumes, which the upgrade copies. The tests run in order.

beforeAll(() => installReleasedTools(releasedWithResults), installTimeout);

const stack = "e2e-released-folders";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 850_000 });
const site = new ScriptedStack(project, stack);
const { pulumi } = site;
const named = (name: string) => `serf-${stack}-${name}`;

/** Each run writes a line when it starts, and another a moment after its stop signal. */
const writer = `[ "$VERSION" != broken ] || exit 1; log() { echo "$1 $VERSION $(date +%s)" >> /data/log; }
trap 'sleep 2; log stop; exit' TERM; log start; while :; do sleep 1 & wait $!; done`;

function declare(version: string, { count = 3, listed = {} } = {}): void {
  const common = { build: "./keeping", command: ["sh", "-c", writer], user: "1000", minUptime: 1 };
  const environment = { VERSION: version };
  const groups = {
    db: { count, workload: { ...common, environment } },
    listed: { count: 1, workload: { ...common, volumes: listed } },
    cache: { count: 1, workload: { ...common, detachedVolumes: { data: "/data" } } },
  };
  site.declare(groups, { maxUnavailable: 2 });
}

const listed = { rows: "/data" };
const buildImage = () =>
  site.writeImage("keeping", "RUN mkdir /data && chown 1000 /data", "VOLUME /data");

async function logOf(volume: string): Promise<string[][]> {
  const args = [`--volume=${named(volume)}:/data:ro`, await busyboxImage(), "cat", "/data/log"];
  const lines = (await docker(["run", "--rm", ...args], 60_000)).trim().split("\n");
  return lines.map((line) => line.split(" "));
}

const runsOf = async (volume: string) =>
  (await logOf(volume)).map(([event, version]) => `${event!} ${version!}`.trim()).join(", ");

beforeAll(async () => {
  await checkOutReleased(project, releasedWithResults);
  buildImage();
  declare("old");
  await site.start();
  updateWithImage(project);
  buildImage();
  await pulumi.select();
}, 900_000);

test("an upgrade that removes a member with such data is refused", async () => {
  declare("old", { count: 2 });
  const before = await containersOf(stack);
  expect(await pulumi.fail("up", ...atOnce)).toContain(
    `${named("db-3")} has its data in /data in an unnamed volume`,
  );
  expect(await containersOf(stack)).toEqual(before);
});

test("an upgrade is interrupted during a copy, and the member writes again", async () => {
  declare("broken", { listed });
  const member = named("db-1");
  // So that the copy lasts long enough to be interrupted.
  await docker(["exec", member, "sh", "-c", "head -c 300000000 /dev/zero > /data/large"], 60_000);
  const { child, ended } = pulumi.start("up", ...atOnce);
  const copiers = async () => {
    const filters = [`--filter=volume=${named("db-1-data")}`, "--filter=label=serf.role=writer"];
    const listing = await docker(["ps", ...filters, "--no-trunc", "--format={{.ID}} {{.Command}}"]);
    return listing.match(/^\w+(?=.*cp -a)/gm) ?? [];
  };
  let found: string[] = [];
  await expect
    .poll(async () => (found = await copiers()), { timeout: 800_000, interval: 50 })
    .not.toEqual([]);
  child.kill("SIGINT");
  await docker(["kill", ...found]);
  expect((await ended).code).not.toBe(0);
  await docker(["start", member]);
  await docker(["exec", member, "sh", "-c", "rm /data/large; echo later > /data/rows"]);
});

test("a new version that fails stops after one member, whose data is in its volume", async () => {
  const before = await containersOf(stack);
  await pulumi.fail("up", ...atOnce);
  expect(await runsOf("db-1-data")).toBe("start old, stop old, start old, stop old");
  const after = await containersOf(stack);
  for (const name of ["db-2", "db-3"].map(named)) expect(after[name]).toBe(before[name]);
});

test("a saved plan takes the data of the others along, one member at a time", async () => {
  declare("new", { listed });
  await pulumi.succeed("preview", "--save-plan", "plan.json");
  await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
  expect(await docker(["exec", named("db-1"), "ls", "-A", "/data"])).toBe("log\nrows\n");
  const gaps = [];
  for (const volume of ["db-2-data", "db-3-data"]) {
    expect(await runsOf(volume)).toBe("start old, stop old, start new");
    gaps.push((await logOf(volume)).slice(1).map(([, , time]) => Number(time)));
  }
  expect(gaps[1]![0]).toBeGreaterThan(gaps[0]![1]!);
  expect(await runsOf("listed-1-rows")).toBe("start, stop, start");
  expect((await remainsOf(stack)).join()).not.toMatch(/(cache|listed)-1-data/);
  await project.expectNoChange(stack);
});

test("the data then outlives a new image", async () => {
  site.writeImage("keeping", "RUN mkdir /data && chown 1000 /data", "VOLUME /data", "ENV OTHER=1");
  await pulumi.succeed("preview", "--save-plan", "plan.json");
  await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
  await project.expectNoChange(stack);
  expect(await runsOf("db-3-data")).toBe("start old, stop old, start new, stop new, start new");
});
