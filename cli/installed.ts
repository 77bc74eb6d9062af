#!/usr/bin/env node
/** `npx serf-cluster COMMAND`: runs a command in the folder of a program in which this package is installed. */
import { main } from "./setup/main.ts";
import { UserError } from "../lib/host/errors.ts";
import { projectFolder } from "../lib/host/projectFiles.ts";

const commands = ["members", "status", "drift", "logs", "shell", "event", "query", "monitor"];

await main(async () => {
  const [name = "", ...args] = process.argv.slice(2);
  if (!commands.includes(name)) {
    const problem = name === "" ? "No command was named" : `${name} is not a command`;
    throw new UserError(
      `${problem}. Allowed are ${commands.join(", ")}; \`npx serf-cluster members --help\` lists the options of one.`,
    );
  }
  // Files that the command line names are relative to the user's folder.
  process.env["INIT_CWD"] = process.cwd();
  process.chdir(projectFolder(process.cwd()) ?? ".");
  // Make the arguments look as if the command had been run directly.
  process.argv = [process.execPath, name, ...args];
  await import(`./${name}.js`);
  return Number(process.exitCode ?? 0);
});
