import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, describe, expect, test, vi } from "vitest";
import { docker } from "../../../support/docker.ts";
import { containersOf, remainsOf } from "../../support/inspect.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithMetrics,
  releasedWithResults,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade, inApp, keptOf, web } from "./upgrade.ts";

// A released cluster with all that a user adds. In 0.5.0 the image has the handlers. The tests run in order.

const stack = "e2e-released-handlers";
const workload = {
  build: "./examples/web",
  port: 8000,
  joinFirst: true,
  volumes: { data: "/data" },
  templates: { "/var/lib/serf/own": { source: "./own.tmpl" } },
};
const config = {
  maxUnavailable: 1,
  handlerFolder: "./handlers",
  handlers: { note: "user:note" },
  groups: { web, own: { count: 2, workload } },
};

const inWorkload = (script: string) =>
  docker(["exec", "--user", "0", `serf-${stack}-own-1`, "sh", "-c", script]);
// A member with a workload loses that folder in this upgrade.
const notes = () => docker(["exec", `serf-${stack}-seed`, "sh", "-c", 'cat "$SERF_DATA/notes"']);

/** The released `index.ts`, with a resource and an output of the user's. */
function edited(program: string): string {
  const own = `
    const note = new local.Command("note", { create: "echo $$" }, { dependsOn: joiners });
    return { base, seed, joiners, host, outputs: { note: note.stdout } };`;
  return `import { local } from "@pulumi/command";\n${program.replace(/return \{ base.*/, () => own)}`;
}

describe("a cluster of 0.5.0", () => testUpgrade(releasedWithMetrics, { goesOn: true }));

describe("a cluster of 0.6.0", () => testUpgrade(releasedWithResults, { goesOn: false }));

/** @param goesOn whether the upgraded stack is also edited, restored and stopped. */
function testUpgrade(commit: string, { goesOn }: { goesOn: boolean }): void {
  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
  const command = (name: string, ...args: string[]) =>
    project.succeed(name, "--stack", stack, ...args);

  function writeHandler(version: string): void {
    mkdirSync(project.path("handlers"), { recursive: true });
    const script = `#!/bin/sh\necho "${version} $(cat)" >> "$SERF_DATA/notes"\n`;
    writeFileSync(project.path("handlers/note"), script, { mode: 0o755 });
  }

  function writeUserFiles(program: string): void {
    project.write("index.ts", program);
    project.write("own.tmpl", '{{ (members "own").Endpoints | join " " }}');
    writeHandler("first");
  }

  const ownOutput = () => project.succeed("pulumi", "stack", "output", "note", "--stack", stack);
  let outputBefore = "";

  beforeAll(() => installReleasedTools(commit), installTimeout);

  beforeAll(async () => {
    await checkOutReleased(project, commit);
    const program = edited(project.read("index.ts"));
    writeUserFiles(program);
    await command("start");
    await inApp(stack, "echo rows > /data/table");
    await inWorkload("echo entries > /data/log");
    if (goesOn) {
      await command("event", "note", "released");
      await vi.waitFor(notes, 30_000);
      // The update keeps only this folder.
      for (const group of ["web", "own"]) await command("backup", group, `.serf/${group}.tar.gz`);
    }
    outputBefore = await ownOutput();
    updateWithImage(project);
    writeUserFiles(program);
  }, 900_000);

  test("the upgrade replaces one member at a time, and keeps the app, data, key, addresses and the user's resource", async () => {
    expect(await command("status")).toContain("is healthy");
    const kept = await keptOf(stack);
    expectRollingUpgrade(await command("start"), 5);
    expect(await keptOf(stack)).toEqual(kept);
    expect(await inWorkload("cat /data/log")).toBe("entries\n");
    const own = kept.members.filter(({ name }) => name.includes("-own-"));
    await expect
      .poll(() => inWorkload("cat /var/lib/serf/own"), { timeout: 10_000 })
      .toBe(own.map(({ address }) => `${address}:8000`).join(" "));
    expect(outputBefore).toMatch(/^\d+$/m);
    expect(await ownOutput()).toBe(outputBefore);
    await project.expectNoChange(stack);
  });

  if (!goesOn) return;

  test("the handler runs each event once, and its next edit replaces no member", async () => {
    await command("event", "note", "upgraded", "--wait");
    const containers = await containersOf(stack);
    writeHandler("second");
    await command("start");
    expect(await containersOf(stack)).toEqual(containers);
    await command("event", "note", "edited", "--wait");
    expect(await notes()).toBe("first released\nfirst upgraded\nsecond edited\n");
  });

  test("the release's backups restore in place", async () => {
    await inApp(stack, "echo damaged > /data/table");
    await inWorkload("echo damaged > /data/log");
    for (const group of ["web", "own"])
      await command("restore", group, `.serf/${group}.tar.gz`, "--in-place", "--yes");
    expect(await inApp(stack, "cat /data/table")).toBe("rows\n");
    expect(await inWorkload("cat /data/log")).toBe("entries\n");
    await project.expectNoChange(stack);
    await command("stop", "--yes", "--volumes");
    expect(await remainsOf(stack)).toEqual([]);
  });
}
