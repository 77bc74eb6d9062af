import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { killTree } from "../../support/hosts/processes.ts";
import { servedDuring } from "../../support/load.ts";
import { atOnce, containerUrn } from "../../support/plainPulumi.ts";
import { containersWith } from "../../support/inspect.ts";
import { projectWith } from "../../support/stack.ts";
import { groups, Site } from "./site.ts";

// Releases under Pulumi's own commands. The tests run in order.

const stack = "e2e-plain-releases";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new Site(project, stack, 18_160);
const { pulumi } = site;
const good = { web: "1", db: "1" };

async function expectGoodVersions(): Promise<void> {
  await expect.poll(() => site.answers(), { timeout: 10_000 }).toEqual(good);
  expect(await site.liveBadContainers()).toEqual([]);
  expect(await site.hadTwoWriters()).toBe(false);
}

async function restore(): Promise<void> {
  site.declare(good);
  await pulumi.succeed("up", ...atOnce);
  await expectGoodVersions();
}

/** Starts an `up` of a database that never becomes ready, and returns when it has replaced the healthy one. */
async function startBadDatabase() {
  site.declare({ web: "2", db: "bad" }, 120);
  const running = pulumi.start("up", ...atOnce);
  await expect.poll(() => site.liveBadContainers(), { timeout: 60_000 }).toHaveLength(1);
  return running;
}

beforeAll(async () => {
  for (const group of groups) site.writeImage(group, "first");
  site.declare(good);
  expect(await project.succeed("start", "--stack", stack)).toMatch(
    /\nThe site is at http:\/\/127\.0\.0\.1:18160\n/,
  );
  await pulumi.select();
});

describe("a rejected version stays rejected", () => {
  test.each(groups)("when the stack is refreshed: %s", async (group) => {
    site.declare({ ...good, [group]: "bad" });
    const { failures } = await servedDuring(
      site.url,
      51,
      async () => {
        for (let round = 0; round < 2; round++) {
          const output = await pulumi.fail("up", "--refresh", ...atOnce);
          expect(output).toContain(`the instance ${group}-1 does not answer`);
          await expectGoodVersions();
        }
      },
      50,
    );
    expect(failures).toEqual({});
  });

  test("also if somebody has changed its restart policy", async () => {
    const rejected = await containersWith(stack, { group: "db" }, "--filter", "status=exited");
    await docker(["update", "--restart=always", ...rejected]);
    expect(await pulumi.fail("up", ...atOnce)).toContain("the instance db-1 does not answer");
    await expectGoodVersions();
  });

  test("with `--continue-on-error`, which gets no advice on `--target`", async () => {
    const output = await pulumi.fail("up", "--continue-on-error", ...atOnce);
    expect(output).toContain("the instance db-1 does not answer");
    expect(output).not.toContain("--target");
    await expectGoodVersions();
  });

  test("with `--target`, and with a refresh that runs the program", async () => {
    const output = await pulumi.fail("up", "--target", containerUrn("db-1-app"), ...atOnce);
    expect(output).toContain("or add `--target-dependents`");
    await pulumi.succeed("refresh", "--run-program", ...atOnce);
    await expectGoodVersions();
  });

  test("and the review names what a failed `up` has left in the state without releasing it", async () => {
    expect(await site.review()).toContain(
      "The app of db: 1 instance stops before a new one starts",
    );
    await restore();
    expect(await site.review()).not.toContain("The app of");
  });
});

test("a saved plan applies a new image of an app with volumes", async () => {
  site.writeImage("db", "planned");
  site.declare(good);
  await pulumi.succeed("preview", "--save-plan", "plan.json");
  await pulumi.succeed("up", "--plan", "plan.json", ...atOnce);
  await expectGoodVersions();
});

describe("the review", () => {
  test("names an image that is not built yet", async () => {
    site.writeImage("web", "second");
    const review = await site.review();
    expect(review).toMatch(/The app of web: 2 instances are replaced .*, from \S+ to \S+\.$/m);
    expect(review).not.toContain("The app of db");
    await restore();
  });

  test("after a rollback names only the app that was rolled back", async () => {
    const db = await site.running("db");
    await project.succeed("rollback", "--stack", stack);
    const review = await site.review();
    expect(review).toContain("The app of web");
    expect(review).not.toContain("The app of db");
    await restore();
    expect(await site.running("db")).toEqual(db);
  });
});

describe("an interrupted release", () => {
  test("is rolled back before Pulumi exits after one Ctrl-C", async () => {
    const { child, ended } = await startBadDatabase();
    child.kill("SIGINT");
    const { code, output } = await ended;
    expect(code).not.toBe(0);
    expect(output).toMatch(
      /The release was interrupted\.\s+The release had stopped db,.*\s+The release was rolled back\. The previous version is still serving/,
    );
    expect(await site.running("web")).toHaveLength(2);
    await expectGoodVersions();
  });

  test("is rolled back after a second Ctrl-C as well", async () => {
    const { child, ended, output } = await startBadDatabase();
    child.kill("SIGINT");
    await expect.poll(output).toContain("^C received");
    child.kill("SIGINT");
    await ended;
    await expect.poll(() => site.liveBadContainers(), { timeout: 30_000 }).toEqual([]);
    await expectGoodVersions();
    await pulumi.succeed("cancel", "--yes");
  });

  test("shows in `status` if all its processes were killed, and the next `up` finishes it", async () => {
    const { child, ended } = await startBadDatabase();
    await killTree(child.pid!);
    await ended;
    const status = await project.exit(1, "status", "--stack", stack);
    expect(status).toMatch(/The release of db, web has not finished\..*`npm start -- --stack /);
    await pulumi.succeed("cancel", "--yes");
    await restore();
    await project.succeed("status", "--stack", stack);
  });
});

test("an image that a refresh found missing is rebuilt", async () => {
  const [first = "", ...others] = await site.running("web");
  const image = (await docker(["inspect", "--format", "{{.Image}}", first])).trim();
  await docker(["rm", "--force", first, ...others]);
  await docker(["rmi", "--force", image]);
  await pulumi.succeed("refresh", ...atOnce);
  await restore();
});
