import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { servedDuring } from "../../support/load.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersWith, remainsOf } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithReleases,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { groups, Site } from "../plainPulumi/site.ts";
import { appsOf } from "./upgrade.ts";

// A site of format 3, whose last release has failed, keeps running with the current code. The tests run in order.

const stack = "e2e-released-site";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new Site(project, stack, 18_162);
const good = { web: "1", db: "1" };

const writeImages = () => groups.forEach((group) => site.writeImage(group, "first"));

beforeAll(() => installReleasedTools(releasedWithReleases), installTimeout);

beforeAll(async () => {
  await checkOutReleased(project, releasedWithReleases);
  writeImages();
  site.declare(good);
  await project.succeed("start", "--stack", stack);
  site.declare({ web: "bad", db: "1" });
  await project.refuse("start", "--stack", stack);
  updateWithImage(project);
  writeImages();
  await site.pulumi.select();
});

test("the upgrade replaces the balancer, which serves what was released; what was rejected stays rejected", async () => {
  const before = await appsOf(stack);
  for (let round = 0; round < 3; round++) await site.pulumi.fail("up", "--refresh", ...atOnce);
  expect(await site.answers()).toEqual(good);
  expect(await site.liveBadContainers()).toEqual([]);
  expect(await appsOf(stack)).toEqual(before);
});

test("the next release gives the groups their stable addresses, and the data stays", async () => {
  const [db = ""] = await site.running("db");
  await docker(["exec", db, "sh", "-c", "echo rows > /data/rows"]);
  const next = { web: "2", db: "2" };
  site.declare(next);
  const up = () => site.pulumi.succeed("up", ...atOnce);
  const { failures } = await servedDuring(site.url, 51, up, 50);
  expect(failures).toEqual({});
  expect(await site.answers()).toEqual(next);
  expect(await docker(["exec", ...(await site.running("db")), "cat", "/data/rows"])).toBe("rows\n");
  expect(await containersWith(stack, { role: "proxy" })).toHaveLength(2);
  await site.pulumi.succeed("preview", "--expect-no-changes");
});

test("a destroy leaves only the data", async () => {
  await site.pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual([`volume serf-${stack}-db-1-data`]);
});
