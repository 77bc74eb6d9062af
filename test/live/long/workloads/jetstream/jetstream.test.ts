import { cpSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { run } from "../../../../../lib/system/run.ts";
import { docker } from "../../../../support/docker.ts";
import { eventsDuring } from "../../../support/engineEvents.ts";
import { containersOf, remainsOf } from "../../../support/inspect.ts";
import { atOnce, containerUrn, PlainPulumi } from "../../../support/plainPulumi.ts";
import { projectWith } from "../../../support/stack.ts";
import { provideDebianImage } from "../../apps/debianImage.ts";

// A real cluster that hands its data over with `leaveCommand`, under plain Pulumi. The tests run in order.

const stack = "e2e-jetstream";
const image = "serf-e2e-debian-nats:1";
const named = (index: number) => `serf-${stack}-nats-${index}`;

const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const pulumi = new PlainPulumi(project, stack);

function configure(count: number, more: object = {}): void {
  const workload = {
    image,
    command: "nats-server --config /etc/nats.conf",
    files: { "/etc/nats.conf": "./nats/nats.conf", "/client.py": "./nats/client.py" },
    volumes: { store: "/store" },
    port: 4222,
    joinFirst: true,
    leaveCommand: "python3 /client.py leave",
    ...more,
  };
  const groups = count > 0 ? { nats: { count, workload } } : {};
  project.configure(stack, { joiners: 0, hostAgent: false, convergenceTimeout: 120, groups });
}

const client = (action: string) =>
  run("docker", ["exec", named(1), "python3", "/client.py", action], { timeout: 500_000 });
const members = async () =>
  Object.keys(await containersOf(stack))
    .filter((name) => name.includes("-nats-"))
    .sort();

beforeAll(async () => {
  await provideDebianImage(image, (root) => root.install("nats-server", "python3"));
  cpSync(import.meta.dirname, project.path("nats"), { recursive: true });
  configure(5);
  await pulumi.select();
  await pulumi.succeed("up", ...atOnce);
  await client("create");
}, 900_000);

test("a command that fails or hangs keeps all members, and one that is targeted is refused", async () => {
  configure(3, { leaveCommand: "echo no quorum; exit 3" });
  expect(await pulumi.fail("up", ...atOnce)).toMatch(
    /In \S+-nats-5, groups.nats.workload.leaveCommand has failed:\s+no quorum.*not left: \S+-5, \S+-4\./s,
  );
  configure(3, { leaveCommand: "sleep 60", startTimeout: 3 });
  expect(await pulumi.fail("up", ...atOnce)).toMatch(/has not ended within 3 s .*was stopped/);
  expect(await pulumi.fail("up", ...atOnce, "--target", containerUrn("nats-5"))).toContain(
    "without its leaveCommand",
  );
  expect(await members()).toEqual([1, 2, 3, 4, 5].map(named));
});

test("scaling from 5 to 3 under writes loses no acknowledged one, and no replica", async () => {
  expect(await client("replicas")).toMatch(/nats-[45]/);
  configure(3);
  expect(await pulumi.succeed("preview")).toContain("leaveCommand runs in each member that leaves");
  const writing = client("write");
  const events = await eventsDuring(stack, ["destroy"], "{{.Actor.Attributes.name}}", () =>
    pulumi.succeed("up", ...atOnce, "--parallel=2"),
  );
  await docker(["exec", named(1), "touch", "/store/stop"]);
  const acknowledged = (await writing).trim().split("\n");
  expect(acknowledged.length).toBeGreaterThan(50);
  expect((await client("read")).split("\n")).toEqual(expect.arrayContaining(acknowledged));
  expect(JSON.parse(await client("replicas"))).toEqual(
    Array(4).fill(["nats-1", "nats-2", "nats-3"]),
  );
  expect(events.filter((name) => name.includes("-nats-"))).toEqual([named(5), named(4)]);
});

test("a replacement does not run the command, and a removed group runs the last one", async () => {
  configure(3, { leaveCommand: "! test -e /store/stop", environment: { VERSION: "2" } });
  await pulumi.succeed("up", ...atOnce);
  configure(0);
  const output = await pulumi.fail("up", ...atOnce);
  expect(await members()).toEqual([named(1)]);
  expect((await project.run("status", "--stack", stack)).output).not.toContain("was removed");
  await docker(/`docker (rm .*?)`/.exec(output)![1]!.split(" "));
  await pulumi.succeed("up", ...atOnce);
  await project.expectNoChange(stack);
});

test("a destroy does not run it", async () => {
  configure(2, { leaveCommand: "exit 1" });
  await pulumi.succeed("up", ...atOnce);
  await project.succeed("stop", "--stack", stack, "--volumes", "--yes");
  expect(await remainsOf(stack)).toEqual([]);
});
