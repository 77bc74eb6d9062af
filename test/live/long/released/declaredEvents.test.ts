import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithDeclaredEvents,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade, keptOf, inApp, web } from "./upgrade.ts";

// A stack of 0.7.0, whose `up` has sent the declared version to all members at once.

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

const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
const command = (name: string) => project.succeed(name, "--stack", stack);
const inMember = (member: string, script: string) =>
  docker(["exec", `serf-${stack}-${member}`, "sh", "-c", script]);

function writeHandler(): void {
  mkdirSync(project.path("handlers"), { recursive: true });
  const script = '#!/bin/sh\ntee -a "$SERF_DATA/runs" > /dev/shm/version\n';
  writeFileSync(project.path("handlers/deploy"), script, { mode: 0o755 });
}

beforeAll(() => installReleasedTools(releasedWithDeclaredEvents), installTimeout);

test("the upgrade keeps the app, and each new container runs the declared version once", async () => {
  await checkOutReleased(project, releasedWithDeclaredEvents);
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
