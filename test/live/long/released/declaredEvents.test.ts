import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, describe, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithDeclaredEvents,
  releasedWithEventRollouts,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade, keptOf, inApp, web } from "./upgrade.ts";

const stack = "e2e-released-declared";
const workload = { build: "./examples/web", port: 8000, minUptime: 1 };
const config = {
  maxUnavailable: 1,
  joiners: 0,
  handlerFolder: "./handlers",
  handlers: { deploy: "user:deploy" },
  events: [{ name: "deploy", payload: "v1" }],
  groups: { web, own: { count: 1, workload } },
};

// The `up` of 0.7.0 has sent the declared version to all members at once. The members of 0.8.0 have run it themselves.
describe.each([
  ["0.7.0", releasedWithDeclaredEvents],
  ["0.8.0", releasedWithEventRollouts],
])("a stack of %s", (_, commit) => {
  const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
  const command = (name: string) => project.succeed(name, "--stack", stack);
  const inMember = (member: string, script: string) =>
    docker(["exec", `serf-${stack}-${member}`, "sh", "-c", script]);

  function writeHandler(): void {
    mkdirSync(project.path("handlers"), { recursive: true });
    const script = '#!/bin/sh\ntee -a "$SERF_DATA/runs" > /dev/shm/version\n';
    writeFileSync(project.path("handlers/deploy"), script, { mode: 0o755 });
  }

  beforeAll(() => installReleasedTools(commit), installTimeout);

  test("the upgrade keeps the app, and each new container runs the declared version once", async () => {
    await checkOutReleased(project, commit);
    writeHandler();
    await command("start");
    await inApp(stack, "echo row > /data/table");
    const kept = await keptOf(stack);

    updateWithImage(project);
    writeHandler();
    expectRollingUpgrade(await command("start"), 4);
    expect(await keptOf(stack)).toEqual(kept);
    for (const member of ["seed", "web-1", "own-1"])
      expect(await inMember(member, 'cat /dev/shm/version "$SERF_DATA/runs"'), member).toBe(
        "v1\nv1\nv1\n",
      );
    await command("status");
    await project.expectNoChange(stack);
  }, 1_500_000);
});
