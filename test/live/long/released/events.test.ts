import { mkdirSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { docker } from "../../../support/docker.ts";
import {
  checkOutReleased,
  installReleasedTools,
  installTimeout,
  releasedWithResults,
  updateWithImage,
} from "../../support/released.ts";
import { projectWith } from "../../support/stack.ts";
import { expectRollingUpgrade } from "./upgrade.ts";

// A cluster of 0.6.0, whose members have no position in the events, and whose agents still have past events.

const stack = "e2e-released-events";
const config = {
  maxUnavailable: 1,
  joiners: 1,
  handlerFolder: "./handlers",
  handlers: { note: "user" },
  groups: { own: { count: 1, workload: { build: "./examples/web", port: 8000 } } },
};

const project = projectWith({ [stack]: config }, { isUp: false, timeout: 850_000 });
const command = (name: string, ...args: string[]) =>
  project.succeed(name, "--stack", stack, ...args);

function writeHandler(): void {
  mkdirSync(project.path("handlers"), { recursive: true });
  const script = '#!/bin/sh\necho "$SERF_USER_EVENT" >> "$SERF_DATA/notes"\n';
  writeFileSync(project.path("handlers/note"), script, { mode: 0o755 });
}

const notesOf = (member: string) =>
  docker(["exec", `serf-${stack}-${member}`, "sh", "-c", 'xargs < "$SERF_DATA/notes"']);

beforeAll(() => installReleasedTools(releasedWithResults), installTimeout);

test("the upgrade replays no event, and sends the declared ones once", async () => {
  await checkOutReleased(project, releasedWithResults);
  writeHandler();
  await command("start");
  await command("event", "past", "--wait");
  // Its snapshot knows of no event.
  project.configure(stack, { ...config, joiners: 2 });
  await command("start");
  await docker(["exec", `serf-${stack}-joiner-2`, "sh", "-c", ': > "$SERF_DATA/notes"']);

  updateWithImage(project);
  writeHandler();
  project.configure(stack, { ...config, joiners: 2, events: [{ name: "declared" }] });
  expectRollingUpgrade(await command("start"), 5);
  await command("event", "later", "--wait");
  expect(await Promise.all(["seed", "joiner-1", "joiner-2", "own-1"].map(notesOf))).toEqual([
    "past declared later\n",
    "past declared later\n",
    "declared later\n",
    "declared later\n",
  ]);
  await project.expectNoChange(stack);
}, 1_500_000);
