import { expect, test } from "vitest";
import { projectWith } from "../../support/stack.ts";
import { scriptedGroup, ScriptedStack, serve } from "./scripted.ts";

// Pulumi's summary is all that remains on a terminal. The tests run in order.

const stack = "e2e-notes";
const project = projectWith({ [stack]: {} }, { isUp: false, timeout: 600_000 });
const site = new ScriptedStack(project, stack);

const summaryOf = (output: string) => output.split("Diagnostics:")[1] ?? "";

function declare(version: string, worker = serve(8000)): void {
  const release = ["sh", "-c", "echo migrates"];
  const environment = { VERSION: version };
  site.declare({
    web: scriptedGroup(serve(8000), { port: 8000, internal: true, release, environment }),
    worker: scriptedGroup(worker, { port: 8000, internal: true, after: ["web"] }),
  });
}

const migrationsIn = (output: string) => summaryOf(output).match(/^\s+migrates$/gm)?.length ?? 0;

test("a migration's output is in the summary of each `up` that has run it, and of no other", async () => {
  declare("1");
  expect(migrationsIn(await site.start())).toBe(1);
  expect(migrationsIn(await site.start())).toBe(0);
  declare("2");
  expect(migrationsIn(await site.start())).toBe(1);
});

test("a failed release shows it once, before the error, and the next attempt shows only its own", async () => {
  declare("3", "exit 1");
  const failed = await site.refuse();
  expect(migrationsIn(failed)).toBe(1);
  expect(summaryOf(failed)).toMatch(/migrates[^]*worker-1 exited with code 1/);
  declare("3");
  expect(migrationsIn(await site.start())).toBe(1);
});
