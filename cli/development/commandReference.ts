/** Generates the manual's command reference from the same data as `--help`. */
import { scriptLine } from "../../lib/output/advice.ts";
import { commandsByTopic, formatOptions } from "../commandLines/help.ts";
import type { CommandLine } from "../commandLines/types.ts";
import { code, withParagraphs } from "./markdown.ts";

export function withCommands(text: string): string {
  const sections = Object.entries(commandsByTopic).flatMap(([topic, lines]) => [
    `## ${topic}`,
    ...lines.flatMap(describeCommand),
  ]);
  return withParagraphs(text, "commands", sections);
}

function describeCommand(line: CommandLine): string[] {
  const { name, summary, details = "", positionals = [], options, example } = line;
  // A clone has no script for `init`.
  const call = name === "init" ? `npx serf-cluster init ${example}` : scriptLine(name, example);
  return [
    `### ${code([name, ...positionals].join(" "))}`,
    `${summary} ${details}`.trimEnd(),
    `    ${call}`.trimEnd(),
    ...(options ? [formatOptions(options).replaceAll(/^/gm, "    ")] : []),
  ];
}
