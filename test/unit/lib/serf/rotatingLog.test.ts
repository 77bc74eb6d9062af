import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openRotatingLog } from "../../../../lib/serf/rotatingLog.ts";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

test("a log keeps its newest lines unchanged in two private files, and counts what it had", async () => {
  const folder = temporaryFolder();
  const path = join(folder, "agent.log");
  writeFileSync(path, "old 0\n");
  const log = await openRotatingLog(path, 12);
  log.end("new 1\nnew 2\nnew 3\n  \\n %s $HOME *");
  await expect
    .poll(() => readFileSync(path, "utf8"), { timeout: 10_000 })
    .toBe("  \\n %s $HOME *\n");
  expect(readFileSync(`${path}.1`, "utf8")).toBe("new 2\nnew 3\n");
  expect(readdirSync(folder)).toEqual(["agent.log", "agent.log.1"]);
  expect(statSync(path).mode & 0o777).toBe(0o600);
});
