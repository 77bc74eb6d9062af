/**
 * `npm test` and the other test commands: runs a suite, or those of its files that the command line names. Other
 * arguments go to vitest. `--record` runs the tests that take the published measurements, and rewrites the documents'
 * tables.
 */
import { clientEngine } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/host/errors.ts";
import { foreground } from "../../lib/host/foreground.mjs";
import { main } from "../setup/main.ts";
import { toolchain } from "../setup/toolchain.ts";
import { planRun, type SuiteName, vitestCommand } from "./testSuites.ts";

await main(async () => {
  const [suite, ...rawArgs] = process.argv.slice(2) as [SuiteName, ...string[]];
  // Package managers other than npm pass the `--` on.
  const args = rawArgs[0] === "--" ? rawArgs.slice(1) : rawArgs;
  if (suite === "swarm" && (process.platform !== "linux" || process.getuid?.() !== 0)) {
    throw new UserError(
      "`npm run test:swarm` starts Docker engines in network namespaces, which only root on Linux can. " +
        "Run it as root on a Linux machine.",
    );
  }
  const { vitestArgs, needsTools } = await planRun(suite, args);
  // The environment it returns is not needed: the commands that the tests run set up their own.
  if (needsTools) await toolchain(clientEngine());
  return await foreground(process.execPath, [...vitestCommand("run"), ...vitestArgs]);
});
