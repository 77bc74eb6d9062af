/** `npm run check`: run it before each commit. It does not need Docker. */
import { parseArgs } from "node:util";
import { argumentProblem, UserError } from "../../lib/system/errors.ts";
import { type CommandError, run } from "../../lib/system/run.ts";
import { main } from "../setup/main.ts";

/** The command line of each check. Tools run from node_modules, so they have the lock file's versions. */
const checks = {
  // The native compiler takes a fifth of the time. ESLint needs the JavaScript compiler, the package `typescript`.
  types: "node_modules/typescript-native/bin/tsc --pretty",
  "types of the page": "node_modules/typescript-native/bin/tsc --project cli/page",
  lint: "node_modules/eslint/bin/eslint.js --max-warnings=0",
  imports:
    "node_modules/dependency-cruiser/bin/dependency-cruiser.mjs " +
    "index.ts components programs lib cli test/bench github policy",
  format:
    "node_modules/prettier/bin/prettier.cjs --check . --cache --cache-location node_modules/.cache/check/format",
  "dead code": "node_modules/knip/bin/knip.js --no-progress",
  "generated files": "cli/development/generate.ts --check",
  "Go programs": "cli/development/checkGo.ts",
};

const tests = "node_modules/vitest/vitest.mjs run --config=test/vitest.config.ts --project=unit*";

const help = `Usage: npm run check -- [--changed] [--no-tests]

Checks types, lint, imports, format, dead code, generated files and the images' Go programs, and runs the unit tests,
which check the workflows.

  --changed    lints only edited files, and runs only the tests that import what has changed since main
  --no-tests   leaves the unit tests out, which \`npm test\` and \`npm run test:quick\` run as well
  --help       prints this help`;

function readOptions() {
  try {
    const flag = { type: "boolean" } as const;
    return parseArgs({ options: { changed: flag, "no-tests": flag, help: flag } }).values;
  } catch (error) {
    throw new UserError(`${argumentProblem(error)}\n\n${help}`);
  }
}

await main(async () => {
  const values = readOptions();
  if (values.help) {
    console.log(help);
    return 0;
  }
  const selectedChecks = {
    ...checks,
    // ESLint's cache misses that its rules also depend on the types that a file imports.
    ...(values.changed && {
      lint: `${checks.lint} --cache --cache-location node_modules/.cache/check/eslint`,
    }),
    ...(!values["no-tests"] && {
      "unit tests": values.changed ? `${tests} --changed=main` : tests,
    }),
  };
  const env = { ...process.env, FORCE_COLOR: process.stdout.isTTY ? "1" : "0" };
  const results = await Promise.all(
    Object.entries(selectedChecks).map(async ([name, commandLine]) => {
      const start = Date.now();
      const result = await run(process.execPath, commandLine.split(" "), { env, timeout: 0 }).catch(
        (error: unknown) => error as CommandError,
      );
      const seconds = ((Date.now() - start) / 1000).toFixed(1);
      const isOk = typeof result === "string";
      if (!isOk) console.log(result.stdout + result.stderr);
      console.log(`${isOk ? "ok  " : "FAIL"} ${name} (${seconds} s)`);
      return isOk;
    }),
  );
  return results.every(Boolean) ? 0 : 1;
});
