import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithTemplates,
  releasedWithWorkloads,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade, inApp, keptOf, web } from "./upgrade.ts";

// The upgrades that replace every member once. The tests run in order.

describe("a cluster of 0.3.0 with a workload and an app", () => {
  beforeAll(() => installReleasedTools(releasedWithWorkloads), installTimeout);

  const stack = "e2e-released-workload";
  const workload = { build: "./examples/web", port: 8000 };
  const groups = { web, own: { count: 2, workload } };
  const project = projectWith(
    { [stack]: { maxUnavailable: 1, groups } },
    { isUp: false, timeout: 850_000 },
  );
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  beforeAll(async () => {
    await checkOutReleased(project, releasedWithWorkloads);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    updateWithImage(project);
    // The first new member needs the endpoint of one of 0.3.0.
    project.write("own.tmpl", '{{ (members "own" | atLeast 1).Endpoints | join " " }}');
    const templates = { "/var/lib/serf/own": { source: "./own.tmpl" } };
    const own = { count: 2, workload: { ...workload, joinFirst: true, templates } };
    project.configure(stack, { maxUnavailable: 1, groups: { web, own } });
  }, 900_000);

  test("gets a template and new members one at a time, and keeps its app, data, key and addresses", async () => {
    const [kept, before] = [await keptOf(stack), await containersOf(stack)];
    expectRollingUpgrade(await command("start"), 5);
    const isOwn = ({ name }: { name: string }) => name.includes("-own-");
    const members = kept.members.map((member) => {
      const added = { endpoint: `${member.address}:8000`, ready: "true" };
      return { ...member, tags: { ...member.tags, ...(isOwn(member) && added) } };
    });
    expect(await keptOf(stack)).toEqual({ ...kept, members });
    const endpoints = members.filter(isOwn).map(({ tags }) => tags.endpoint);
    await expect
      .poll(() => docker(["exec", `serf-${stack}-own-1`, "cat", "/var/lib/serf/own"]), {
        timeout: 10_000,
      })
      .toBe(endpoints.join(" "));
    const after = await containersOf(stack);
    const changed = Object.keys({ ...before, ...after }).filter(
      (name) => after[name] !== before[name],
    );
    expect(changed.toSorted()).toEqual(
      ["own-1", "own-2", "seed", "my_web-proxy", "web-1", "web-proxy"]
        .toSorted()
        .map((name) => `serf-${stack}-${name}`),
    );
    await project.expectNoChange(stack);
  });

  test("then rotates its key, and leaves nothing when it is stopped", async () => {
    expect(await command("rotateKey")).toContain("every member uses the new one");
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
});

describe("a cluster of 0.4.0 with an app, and a workload with data and a template", () => {
  beforeAll(() => installReleasedTools(releasedWithTemplates), installTimeout);

  const stack = "e2e-released-template";
  const workload = {
    build: "./examples/web",
    port: 8000,
    joinFirst: true,
    volumes: { data: "/data" },
    templates: { "/var/lib/serf/own": { source: "./own.tmpl" } },
  };
  const project = projectWith(
    { [stack]: { maxUnavailable: 1, groups: { web, own: { count: 2, workload } } } },
    { isUp: false, timeout: 850_000 },
  );
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);
  const inWorkload = (script: string) =>
    docker(["exec", "--user", "0", `serf-${stack}-own-1`, "sh", "-c", script]);

  beforeAll(async () => {
    const template = '{{ (members "own").Endpoints | join " " }}';
    await checkOutReleased(project, releasedWithTemplates);
    project.write("own.tmpl", template);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    await inWorkload("echo entries > /data/log");
    updateWithImage(project);
    project.write("own.tmpl", template);
  }, 900_000);

  test("gets new members one at a time, and keeps its app, data, rendered file, key and addresses", async () => {
    const kept = await keptOf(stack);
    expectRollingUpgrade(await command("start"), 5);
    expect(await keptOf(stack)).toEqual(kept);
    expect(await inWorkload("cat /data/log")).toBe("entries\n");
    const own = kept.members.filter(({ name }) => name.includes("-own-"));
    await expect
      .poll(() => inWorkload("cat /var/lib/serf/own"), { timeout: 10_000 })
      .toBe(own.map(({ address }) => `${address}:8000`).join(" "));
    await project.expectNoChange(stack);
  });
});
