import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { remainsOf } from "../../support/inspect.ts";
import { atOnce } from "../../support/plainPulumi.ts";
import { projectWith, temporaryFolder } from "../../support/stack.ts";
import { scriptedGroup, ScriptedStack } from "./scripted.ts";

// However a stack is removed, its apps can finish their work.

const stack = "e2e-shutdown";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);
const folder = temporaryFolder();

/** A web server that notes its signals, and runs a script before it exits. */
function server(onStop: string, app: object = {}) {
  const script = `note() { echo "$*" >> /notes/log; }
trap 'note USR1' USR1; trap '${onStop}; exit' TERM
mkdir /www; echo saved > /www/index.html; httpd -p 8000 -h /www
while :; do sleep 1 & wait $!; done`;
  const hostFolders = { "/notes": folder };
  return scriptedGroup(script, { port: 8000, stopTimeout: 30, hostFolders, ...app });
}

const web = server("sleep 3; note web $(wget -qO- http://db:8000)", { after: ["db"] });

function takeNotes(): string[] {
  const file = join(folder, "log");
  const notes = readFileSync(file, "utf8").trim().split("\n");
  rmSync(file);
  return notes;
}

test("plain `pulumi destroy` stops an app before the groups in its `after`", async () => {
  site.declare({ web, db: server("note db") });
  await site.start();
  await site.pulumi.select();
  await site.pulumi.succeed("destroy", ...atOnce);
  expect(takeNotes()).toEqual(["web saved", "db"]);
});

test("without a state, apps get only their stop signal, all of their stopTimeout, and the groups' names", async () => {
  // More containers than are simply stopped at once.
  site.declare({ web, db: server("sleep 15; note db") }, { joiners: 3 });
  await site.start();
  rmSync(project.path(".serf", "state"), { recursive: true });
  await project.succeed("stop", "--yes", "--stack", stack);
  expect(takeNotes()).toEqual(["web saved", "db"]);
  expect(await remainsOf(stack)).toEqual([]);
});
