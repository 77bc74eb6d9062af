/** Formats the list of commands, and the help of each. */
import { scriptLine } from "../../lib/output/advice.ts";
import { isInstalled } from "../../lib/pulumi/packageFolder.ts";
import { formatTable, wrapCells } from "../../lib/output/table.ts";
import { inspectCommands, serfCommands } from "./cluster.ts";
import { appCommands, deployCommands } from "./deploy.ts";
import { toolCommands } from "./tools.ts";
import type { CommandLine, Option, Options } from "./types.ts";

const lineWidth = 80;

export const commandsByTopic: Readonly<Record<string, readonly CommandLine[]>> = {
  Deploy: Object.values(deployCommands),
  Inspect: Object.values(inspectCommands),
  Serf: Object.values(serfCommands),
  "Apps and data": Object.values(appCommands),
  Tools: Object.values(toolCommands),
};

export function commandList(): string {
  const rows = Object.entries(commandsByTopic).flatMap(([topic, lines]) => [
    ["", ""],
    [topic],
    ...lines
      .filter(({ name }) => isInstalled || name !== "init")
      .map(({ name, summary }) => [`  ${name}`, summary]),
  ]);
  return [
    `Usage: ${scriptLine("COMMAND", "[OPTIONS]")}`,
    formatTable(rows),
    `\nFor a command's options and an example: ${scriptLine("status", "--help")}`,
    ...(isInstalled ? [] : ["For work on this project: npm test, npm run check"]),
  ].join("\n");
}

/** @param commonOptions those that the command has besides its own. */
export function help(line: CommandLine, commonOptions: Options = {}): string {
  const { name, summary, details = "", positionals = [], example } = line;
  return [
    `Usage: ${scriptLine(name, [...positionals, "[OPTIONS]"].join(" "))}`,
    formatTable(wrapCells([[`${summary} ${details}`]], lineWidth)),
    formatOptions({ ...line.options, ...commonOptions, help: { help: "prints this help" } }),
    `Example: ${scriptLine(name, example)}`,
  ].join("\n\n");
}

export function formatOptions(options: Options): string {
  const rows = Object.entries(options).map(([name, option]) => [
    formatFlag(name, option),
    option.help + (option.multiple ? "; may be repeated" : ""),
  ]);
  const flagWidth = Math.max(...rows.map(([flag]) => `  ${flag!}  `.length));
  return formatTable(wrapCells(rows, lineWidth - flagWidth)).replaceAll(/^/gm, "  ");
}

export function formatFlag(name: string, { value }: Option): string {
  return value === undefined ? `--${name}` : `--${name} ${value}`;
}
