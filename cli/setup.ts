/** `npm run setup`: installs what is missing, and prints each tool's version and source, or the variables that select them. */
import { parseArgs } from "node:util";
import { clientEngine } from "../lib/docker/engine.ts";
import { argumentProblem, UserError } from "../lib/system/errors.ts";
import { formatTable } from "../lib/output/table.ts";
import { help } from "./commandLines/help.ts";
import { toolCommands } from "./commandLines/tools.ts";
import { main } from "./setup/main.ts";
import { rejectOptionsConsumedByNpm } from "./setup/npmOptions.ts";
import { shellExports } from "./setup/shellExports.ts";
import { pulumiTools, toolchain } from "./setup/toolchain.ts";
import { print } from "../lib/output/printable.ts";

await main(async () => {
  await rejectOptionsConsumedByNpm("npm run setup", { engine: false, env: false });
  const options = readOptions();
  if (options.help) {
    print(help(toolCommands.setup));
    return 0;
  }
  // The base images are stored on the Docker engine, so --no-engine skips them too.
  const { tools, env } = await (options["no-engine"] ? pulumiTools() : toolchain(clientEngine()));
  if (options.env) {
    // Imported lazily, because it loads all settings.
    const { prepareForPlainPulumi } = await import("./pulumi/configuring.ts");
    await prepareForPlainPulumi(env);
    print(shellExports(env, process.env));
    return 0;
  }
  const rows = await Promise.all(
    tools.map(async ({ name, version, source }) => [
      name,
      typeof version === "string" ? version : await version(),
      source,
    ]),
  );
  print(formatTable([["TOOL", "VERSION", "SOURCE"], ...rows]));
  return 0;
});

function readOptions() {
  try {
    const flag = { type: "boolean" } as const;
    return parseArgs({ options: { "no-engine": flag, env: flag, help: flag } }).values;
  } catch (error) {
    throw new UserError(
      `${argumentProblem(error)} The command accepts --no-engine, --env, --help.`,
    );
  }
}
