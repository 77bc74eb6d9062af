#!/usr/bin/env node
/** `npx serf-cluster COMMAND`: runs a command in a project in which this package is installed. */
import { UserError } from "../lib/system/errors.ts";
import { foreground, hangUpWithNpm } from "../lib/system/foreground.mjs";
import { platformError } from "../lib/system/platform.mjs";
import { print } from "../lib/output/printable.ts";
import { projectFolder } from "../lib/pulumi/projectFiles.ts";
import { hasProxy, proxyEnvironment } from "../lib/system/proxies.mjs";
import { isInOtherProgram } from "../lib/pulumi/usage.ts";
import { inspectCommands, serfCommands } from "./commandLines/cluster.ts";
import { appCommands } from "./commandLines/deploy.ts";
import { commandList, commandsByTopic } from "./commandLines/help.ts";
import { main } from "./setup/main.ts";
import { requireInstallation } from "./init/installation.ts";
import { scriptLine } from "../lib/output/advice.ts";

/** These also work on the clusters of another program. The others need a project that `init` has written. */
const clusterCommands: readonly string[] = [
  ...Object.values({ ...inspectCommands, ...serfCommands }),
  appCommands.backup,
  appCommands.restore,
]
  .map(({ name }) => name)
  .filter((name) => name !== "rotate-key");

await main(async () => {
  const unsupported = platformError();
  if (unsupported !== undefined) throw new UserError(unsupported);
  hangUpWithNpm();
  const [name = "", ...args] = process.argv.slice(2);
  if (/^(help|--help|-h)$/.test(name)) {
    print(commandList());
    return 0;
  }
  const commands = Object.values(commandsByTopic).flat();
  if (!commands.some((line) => line.name === name)) {
    const problem = name === "" ? "No command was named" : `${name} is not a command`;
    throw new UserError(`${problem}.\n\n${commandList()}`);
  }
  if (hasProxy(process.env) && process.env["NODE_USE_ENV_PROXY"] === undefined) {
    // Node.js reads its proxy settings only when it starts.
    const env = { ...process.env, ...proxyEnvironment(process.env) };
    return await foreground(process.execPath, process.argv.slice(1), { env });
  }
  // Files that the command line names are relative to the user's folder.
  process.env["INIT_CWD"] = process.cwd();
  if (name !== "init") process.chdir(projectFolder(process.cwd()) ?? ".");
  if (name !== "init" && !clusterCommands.includes(name) && isInOtherProgram()) {
    throw new UserError(
      `${name} needs a project that \`${scriptLine("init")}\` has written, and this folder is not in one. A program of your ` +
        "own is deployed with `pulumi` itself.",
    );
  }
  if (name === "init" || !isInOtherProgram()) refuseOldNode();
  // These run the program. The project may have got another TypeScript since `init`.
  if (["start", "preview", "review", "rollback"].includes(name)) requireInstallation();
  // Make the arguments look as if the command had been run directly.
  process.argv = [process.execPath, name, ...args];
  await import(`./${name === "rotate-key" ? "rotateKey" : name}.js`);
  return Number(process.exitCode ?? 0);
});

function refuseOldNode(): void {
  if (process.versions.node.localeCompare("22.18", "en", { numeric: true }) >= 0) return;
  throw new UserError(
    `This is Node.js ${process.version}, and 22.18 or newer is needed: https://nodejs.org/en/download`,
  );
}
