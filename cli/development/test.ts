/**
 * `npm test`, `npm run test:failures` and `npm run test:swarm`: runs the tests that the command line names, or else all of their
 * kind. `--record` runs those that measure what the documents publish, and writes the tables there anew.
 */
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
  const [kind, ...all] = process.argv.slice(2) as [keyof typeof kinds, ...string[]];
  // Other package managers than npm pass it on.
  const typed = all[0] === "--" ? all.slice(1) : all;
  if (kind === "swarm" && (process.platform !== "linux" || process.getuid?.() !== 0)) {
    throw new UserError(
      "`npm run test:swarm` starts Docker engines in network namespaces, which only root on Linux can. " +
        "Run it as root on a Linux machine.",
    );
  }
  const { projects, measuring } = kinds[kind];
  // The environment it returns is not needed: the commands that the tests run set up their own.
  await toolchain();
  const files = typed.filter((one) => one !== "--record");
  const isRecorded = measuring.length > 0 && files.length < typed.length;
  const recording = [
    "--reporter=default",
    "--reporter=./test/live/support/recording/reporter.ts",
    ...(files.length > 0 ? files : measuring),
  ];
  const config = ["--config", "test/vitest.config.ts"];
  const chosen = projects.map((name) => `--project=${name}`);
  const vitest = ["node_modules/vitest/vitest.mjs", "run", ...config, ...chosen];
  return await foreground(process.execPath, [...vitest, ...(isRecorded ? recording : typed)]);
});
