import { beforeAll, expect, test } from "vitest";
import { atOnce } from "../../support/plainPulumi.ts";
import { containersOf, remainsOf } from "../../support/project.ts";
import { checkOutReleased, releasedWithReleases, update } from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { groups, Site } from "../plainPulumi/site.ts";

// A site of format 3, whose last release has failed, keeps running with the present code. The tests run in order.

const stack = "e2e-released-site";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new Site(project, stack, 18_162);
const good = { web: "1", db: "1" };

const writeImages = () => groups.forEach((group) => site.writeImage(group, "first"));

async function asReleased(work: () => Promise<unknown>): Promise<void> {
  await checkOutReleased(project, releasedWithReleases);
  writeImages();
  await work();
  await update(project, releasedWithReleases);
  writeImages();
  await site.pulumi.select();
}

beforeAll(() =>
  asReleased(() => {
    site.declare(good);
    return project.succeed("start", "--stack", stack);
  }),
);

test("an `up` replaces nothing", async () => {
  const before = await containersOf(stack);
  expect(await site.pulumi.succeed("up", "--yes")).not.toMatch(/replace|delete/);
  expect(await containersOf(stack)).toEqual(before);
});

test("what the released version has rejected stays rejected, and what it has released keeps serving", async () => {
  await asReleased(() => {
    site.declare({ web: "bad", db: "1" });
    return project.refuse("start", "--stack", stack);
  });
  for (let round = 0; round < 3; round++) await site.pulumi.fail("up", "--refresh", ...atOnce);
  expect(await site.answers()).toEqual(good);
  expect(await site.liveBadContainers()).toEqual([]);
});

test("a destroy leaves only the data", async () => {
  await site.pulumi.succeed("destroy", ...atOnce);
  expect(await remainsOf(stack)).toEqual([`volume serf-${stack}-db-1-data`]);
});
