import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../../support/temporaryFolder.ts";

const files = {
  "broken.test.js": 'throw new Error("cannot load");',
  "slow.test.js": `
    test("breaks", () => { throw new Error("wrong result"); });
    describe("a block", () => {
      beforeAll(() => { throw new Error("no cluster"); });
      test("never runs", () => {});
    });
    test("never ends", { timeout: 0 }, () => new Promise(() => {}));`,
  "vitest.config.mjs":
    'export default { test: { globals: true, pool: "threads", maxWorkers: 2 } };',
};

test("prints the errors of a test, a hook and a file while the run continues", async () => {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const reporter = `--reporter=${resolve("test/live/support/run/earlyErrors.ts")}`;
  const args = [resolve("node_modules/vitest/vitest.mjs"), "run", reporter];
  const vitest = spawn(process.execPath, args, { cwd: folder });
  const closed = once(vitest, "close");
  onTestFinished(async () => {
    vitest.kill("SIGKILL");
    await closed;
  });
  let printed = "";
  vitest.stderr.setEncoding("utf8").on("data", (text: string) => (printed += text));

  for (const error of [
    /Failed: slow.test.js > breaks\n.*wrong result/,
    /Failed: slow.test.js > a block\n.*no cluster/,
    /Failed: broken.test.js\n.*cannot load/,
  ]) {
    await expect.poll(() => printed, { timeout: 50_000 }).toMatch(error);
  }
  expect(vitest.exitCode).toBeNull();
});
