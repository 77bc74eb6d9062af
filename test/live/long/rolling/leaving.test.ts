import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { eventsDuring } from "../../support/engineEvents.ts";
import { containersOf } from "../../support/inspect.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import { projectWith } from "../../support/stack.ts";

// Groups that leave for good, under plain Pulumi. The tests run in order.

const stack = "e2e-leaving";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);
const up = ["up", "--yes", "--skip-preview"];
const named = (member: string) => `serf-${stack}-${member}`;
const wait = { timeout: 60_000, interval: 300 };

let image: string;

function configure(groups: Record<string, object>, more: object = {}): void {
  project.configure(stack, { joiners: 0, hostAgent: false, groups, ...more });
}

const group = (count: number, more: object = {}) => ({
  count,
  workload: { image, command: "busybox httpd -f -p 8000", minUptime: 0, stopTimeout: 1, ...more },
});
const members = async () =>
  Object.keys(await containersOf(stack))
    .filter((name) => /-\d$/.test(name))
    .sort();
const isDraining = async () => (await docker(["exec", named("q-3"), "ps"])).includes("sleep 777");

const sink = () => group(1, { port: 8000 });
const web = () => group(1, { after: ["sink"] });
const queue = (count: number, leaveCommand: string, more = {}) =>
  group(count, { after: ["sink"], leaveCommand, ...more });
const handOver = `/usr/local/libexec/serf-member connect sink:8000`;

beforeAll(async () => {
  image = await busyboxImage();
  configure({ sink: sink(), a: web(), q: queue(3, handOver) });
  await pulumi.select();
  await pulumi.succeed(...up);
}, 900_000);

test("a command does not outlast its timeout, or an `up` that is interrupted", async () => {
  const drain = "trap '' TERM; sleep 777 & wait";
  configure({ sink: sink(), a: web(), q: queue(2, drain, { startTimeout: 5 }) });
  expect(await pulumi.fail(...up)).toMatch(/has not ended within 5 s .*, and was stopped/);
  expect(await isDraining()).toBe(false);

  configure({ sink: sink(), a: web(), q: queue(2, drain, { startTimeout: 600 }) });
  const { child, ended } = pulumi.start(...up);
  await expect.poll(isDraining, wait).toBe(true);
  child.kill("SIGINT");
  await ended;
  await expect.poll(isDraining, wait).toBe(false);
});

test("all handovers come first, and groups leave in the reverse order of `after`", async () => {
  configure({ sink: sink(), a: web(), q: queue(3, handOver) });
  await pulumi.succeed(...up);
  configure({});
  const removed = await eventsDuring(stack, ["destroy"], "{{.Actor.Attributes.name}}", () =>
    pulumi.succeed(...up),
  );
  expect(removed.filter((name) => /-(q|a|sink)-\d$/.test(name))).toEqual(
    ["q-3", "q-2", "q-1", "a-1", "sink-1"].map(named),
  );
});

test("one `up` removes groups that have never been ready", async () => {
  const broken = { leaveCommand: "exit 1", startTimeout: 5 };
  configure({
    q: group(2, { ...broken, command: "false" }),
    deaf: group(2, { ...broken, port: 9 }),
  });
  await pulumi.fail(...up);
  expect(await members()).toHaveLength(4);
  configure({});
  expect(await pulumi.succeed(...up)).toContain("has never been ready");
  expect(await members()).toEqual([]);
  await project.expectNoChange(stack);
});

test("members that have been ready stay, also after a broken version, and one command gives all of them up", async () => {
  configure({ q: group(2, { leaveCommand: "exit 1" }) });
  await pulumi.succeed(...up);
  const broken = group(2, { leaveCommand: "exit 1", port: 9, startTimeout: 5 });
  configure({ q: broken }, { maxUnavailable: "all" });
  await pulumi.fail(...up);
  configure({});
  const output = await pulumi.fail(...up);
  expect(await members()).toEqual(["q-1", "q-2"].map(named));
  await docker(/`docker (rm .*?)`/.exec(output)![1]!.split(" "));
  await pulumi.succeed(...up);
  expect(await members()).toEqual([]);
});
