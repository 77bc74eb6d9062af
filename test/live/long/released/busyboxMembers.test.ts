import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { ask } from "../../support/ask.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import { atOnce, PlainPulumi } from "../../support/plainPulumi.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithBackups,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { inApp, keptOf, web } from "./upgrade.ts";

// A site of 0.2.0, whose members this version cannot ask. The tests run in order.

const [stack, port] = ["e2e-released-busybox", 18_809];
const config = { joiners: 1, maxUnavailable: 1, groups: { web }, balancer: { port, count: 2 } };
const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
const pulumi = new PlainPulumi(project, stack);

/** The arguments of the command that the refusal advises. */
let advised: string[] = [];

beforeAll(() => installReleasedTools(releasedWithBackups), installTimeout);

beforeAll(async () => {
  await checkOutReleased(project, releasedWithBackups);
  await project.succeed("start", "--stack", stack);
  await inApp(stack, "echo rows > /data/table");
  updateWithImage(project);
  await pulumi.select();
}, 900_000);

test("with maxUnavailable, the preview and the `up` refuse the upgrade, and change nothing", async () => {
  const before = await containersOf(stack);
  for (const output of [await pulumi.fail("preview"), await pulumi.fail("up", ...atOnce)]) {
    expect(output).toContain("maxUnavailable is 1");
    advised = /`pulumi (config set [^`]+)`/.exec(output)![1]!.split(" ");
  }
  expect(await containersOf(stack)).toEqual(before);
});

test("after the advised command, one `up` replaces the members, and keeps the app, data, key and addresses", async () => {
  const [kept, before] = [await keptOf(stack), await containersOf(stack)];
  await pulumi.succeed(...advised);
  const review = await project.succeed("preview", "--stack", stack, "--summary");
  expect(review).toContain("6 members are replaced");
  expect(review).toContain("replaces every member once");
  await pulumi.succeed("up", ...atOnce);
  expect(await keptOf(stack)).toEqual(kept);
  const seed = `serf-${stack}-seed`;
  expect((await containersOf(stack))[seed]).not.toBe(before[seed]);
  expect((await ask(port)).status).toBe(200);
  for (const name of ["web", "my_web"])
    expect(await docker(["exec", seed, "wget", "-qO-", `http://${name}:8000`])).toContain("web-1");
}, 850_000);

test("maxUnavailable can then be set back, which replaces no container", async () => {
  const before = await containersOf(stack);
  await pulumi.succeed("config", "set", "maxUnavailable", "1");
  await pulumi.succeed("up", ...atOnce);
  expect(await containersOf(stack)).toEqual(before);
  await project.succeed("stop", "--stack", stack, "--yes", "--volumes");
  expect(await remainsOf(stack)).toEqual([]);
});
