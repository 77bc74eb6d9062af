import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../../lib/host/run.ts";
import { ask } from "../../support/ask.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { Load } from "../../support/load.ts";
import { containersOf, containersWith, membersIn, remainsOf } from "../../support/project.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";

// The upgrade to the image with docker/member, which replaces every member once. The tests run in order.

const [stack, port] = ["e2e-new-image", 18_808];
const commit = "bf418d41";
const seed = `serf-${stack}-seed`;

const web = {
  count: 1,
  app: { build: "examples/web", port: 8000, check: "/", volumes: { data: "/data" } },
};
const config = { joiners: 1, maxUnavailable: 1, groups: { web }, balancer: { port, count: 2 } };

beforeAll(() => installReleasedTools(commit), installTimeout);

describe("a site of 0.2.0", () => {
  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  beforeAll(async () => {
    await checkOutReleased(project, commit);
    await command("start");
    updateWithImage(project);
  }, 900_000);

  test("can be inspected before the upgrade, which its review announces", async () => {
    expect(await command("status")).toContain("is healthy");
    await command("query", "load", "--expect", "all");
    const review = await command("preview", "--summary");
    expect(review).toContain("6 members are replaced; at most 1 of 6 is down at a time");
    expect(review).toContain("replaces every member once");
  });

  test("gets new members one at a time, and keeps its app, key and addresses", async () => {
    const kept = async () => ({
      app: await containersWith(stack, { role: "app" }),
      keys: await docker(["exec", seed, "cat", "/etc/serf/config/keyring"]),
      members: (await membersIn(seed)).toSorted((a, b) => a.name.localeCompare(b.name)),
    });
    const [before, containers] = [await kept(), await containersOf(stack)];
    const load = new Load(`http://127.0.0.1:${port}/`, 2, 50);
    const output = await command("start");
    expect((await load.end()).failures).toEqual({});
    expect(output).toContain("replaces every member once");
    expect(output.match(/\d of 6 members have been replaced/g)).toEqual(
      expect.arrayContaining(
        [1, 2, 3, 4, 5, 6].map((count) => `${count} of 6 members have been replaced`),
      ),
    );
    expect(await kept()).toEqual(before);
    expect((await containersOf(stack))[seed]).not.toBe(containers[seed]);
    expect(await command("preview", "--summary")).not.toContain("once");
    await project.expectNoChange(stack);
  });

  test("can then run a workload of any user, which reads the files that 0.2.0 wrote", async () => {
    const workload = { image: await busyboxImage(), command: "sleep 100000", user: "1234" };
    project.configure(stack, { ...config, groups: { web, own: { count: 1, workload } } });
    await command("start");
    expect(await membersIn(`serf-${stack}-own-1`)).toHaveLength(7);
    expect((await ask(port)).status).toBe(200);
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});
