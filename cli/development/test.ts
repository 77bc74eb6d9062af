/**
 * `npm test`, `npm run test:failures` and `npm run test:swarm`: runs the tests named on the command line, or else all
 * tests of that kind. `--record` runs the tests that take the published measurements, and rewrites the documents'
 * tables.
 */
import { clientEngine } from "../../lib/docker/engine.ts";
import { UserError } from "../../lib/host/errors.ts";
import { foreground } from "../../lib/host/foreground.mjs";
import { main } from "../setup/main.ts";
import { toolchain } from "../setup/toolchain.ts";

/** The kinds of tests: their projects in test/vitest.config.ts, and the files that measure. */
const kinds = {
  quick: { projects: ["unit", "quick"], measuring: [] },
  failures: { projects: ["long"], measuring: ["test/live/long/failures/"] },
  swarm: {
    projects: ["swarm"],
    measuring: ["engines", "managers", "services", "scale"].map(
      (name) => `test/live/swarm/${name}.test.ts`,
    ),
  },
} as const;

await main(async () => {
  const [kind, ...rawArgs] = process.argv.slice(2) as [keyof typeof kinds, ...string[]];
  // Package managers other than npm pass the `--` on.
  const args = rawArgs[0] === "--" ? rawArgs.slice(1) : rawArgs;
  if (kind === "swarm" && (process.platform !== "linux" || process.getuid?.() !== 0)) {
    throw new UserError(
      "`npm run test:swarm` starts Docker engines in network namespaces, which only root on Linux can. " +
        "Run it as root on a Linux machine.",
    );
  }
  const { projects, measuring } = kinds[kind];
  // The environment it returns is not needed: the commands that the tests run set up their own.
  await toolchain(clientEngine());
  const files = args.filter((arg) => arg !== "--record");
  const isRecorded = measuring.length > 0 && files.length < args.length;
  const recordArgs = [
    "--reporter=default",
    "--reporter=./test/live/support/recording/reporter.ts",
    ...(files.length > 0 ? files : measuring),
  ];
  const config = ["--config", "test/vitest.config.ts"];
  const projectArgs = projects.map((name) => `--project=${name}`);
  const vitest = ["node_modules/vitest/vitest.mjs", "run", ...config, ...projectArgs];
  return await foreground(process.execPath, [...vitest, ...(isRecorded ? recordArgs : args)]);
});
