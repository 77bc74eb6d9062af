/**
 * `npm test` and the other test commands: runs a suite, or those of its files that the command line names. Other
 * arguments go to vitest. `--record` runs the tests that take the published measurements, and rewrites the documents'
 * tables.
 */
import { randomInt } from "node:crypto";
import { clientEngine, pingEngine } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/system/errors.ts";
import { foreground } from "../../lib/system/foreground.mjs";
import { printNote } from "../../lib/output/printable.ts";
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
  const { vitestArgs, needsTools, unitArgs, liveArgs } = await planRun(suite, args);
  if (suite === "soak" && needsTools) chooseSeed();
  if (unitArgs && liveArgs) {
    console.log("Running the unit tests. Only failures are printed.");
    const code = await vitest(unitArgs);
    if (code !== 0) {
      printNote("The live tests did not run, because the unit tests did not pass.");
      return code;
    }
  }
  const noEngine = needsTools ? await provideTools() : undefined;
  if (noEngine === undefined) return await vitest(liveArgs ?? vitestArgs);
  if (unitArgs === undefined) throw noEngine;
  const code = liveArgs ? 0 : await vitest(unitArgs);
  const skipped = "Only the unit tests ran. The live tests, which deploy a cluster, were skipped";
  if (process.env["CI"]) throw new UserError(`${skipped}, and CI is set. ${noEngine.message}`);
  printNote(`warning: ${skipped}. ${noEngine.message}`);
  return code;
});

function vitest(args: readonly string[]): Promise<number> {
  // Vitest gets a terminal's Ctrl-C itself, and prints no summary after a second one.
  const signalled = (signal: string) => signal === "SIGINT" && process.stdin.isTTY;
  return foreground(process.execPath, [...vitestCommand("run"), ...args], { signalled });
}

/** @returns the setup's error if there is no Docker engine. Any other error is thrown. */
async function provideTools(): Promise<Error | undefined> {
  const engine = clientEngine();
  try {
    // The environment it returns is not needed: the commands that the tests run set up their own.
    await toolchain(engine);
    return undefined;
  } catch (error) {
    const version = await pingEngine(engine, 5000).catch(() => undefined);
    if (version === undefined && error instanceof UserError) return error;
    throw error;
  }
}

/** With the fixed seeds of the other suites, every soak would repeat the same walks. */
function chooseSeed(): void {
  process.env["SERF_RANDOM_SEED"] ??= String(randomInt(1, 1_000_000));
  console.log(
    `To repeat these random walks, set SERF_RANDOM_SEED=${process.env["SERF_RANDOM_SEED"]}.`,
  );
}
