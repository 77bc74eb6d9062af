/** Random env files. They refer only to their own variables, and have no name with a colon. */
import { parseEnvFile } from "../../lib/settings/program/envFormat.ts";
import { expand } from "../../lib/settings/program/expansion.ts";
import { randomNumbers } from "./random.ts";

const words = [
  ..."abnrt07 \t#=:'\"`\\/.-{}é日".split(""),
  " #",
  "\\\\",
  '\\"',
  "\\'",
  "\\n",
  "\\0101",
  "$ ",
  "$1",
  "$$",
  "$SET ",
  "${SET}",
  "${EMPTY:-x}",
  "${EMPTY-x}",
  "${SET:+y}",
];

/** The values in a file; undefined for one that cannot be expanded. */
export function variablesOf(text: string): Record<string, string | undefined> {
  const variables = new Map<string, string | undefined>();
  for (const { name, template } of parseEnvFile(text)) {
    if (template !== undefined)
      variables.set(
        name,
        expand(template, (other) => variables.get(other)),
      );
  }
  return Object.fromEntries(variables);
}

/** Returns a function that makes the next file. Some files have a line that is not valid. */
export function randomEnvFiles(seed: number): () => string {
  const random = randomNumbers(seed);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
  const several = (max: number, make: () => string) =>
    Array.from({ length: Math.floor(random() * (max + 1)) }, make);
  const text = (parts: readonly string[]) => several(7, () => pick(parts)).join("");
  const quoted = (quote: string, ...more: string[]) => {
    const parts = [
      ...words.filter((word) => word !== quote && word !== "\\"),
      "\\x",
      "\n",
      ...more,
    ];
    return `${quote}${text(parts)}${quote}${pick(["", "", " ", " # note", "#note", " NEXT=1"])}`;
  };
  const unquoted = () => text(words).replace(/^[\s"']+/, "");
  const value = () => pick([unquoted, () => quoted('"', "\\$A"), () => quoted("'", "$A", "$$")])();
  const name = () => pick(["A", "b_2", "app.mode", "x-y", "list[0]", "exported", "É", "9"]);
  const assignment = () =>
    `${pick(["", "", " ", "\t", "export "])}${name()}${pick(["=", "=", " = ", "=\t", ": ", " : "])}${value()}`;
  const others = ["", "  ", "# A=comment", " #'", "UNSET_NAME"];
  const line = () => {
    if (random() < 0.01) return pick(["two words", "A B=1", "{}"]);
    return random() < 0.8 ? assignment() : pick(others);
  };
  return () =>
    ["SET=s$$1", "EMPTY=", ...several(8, line), assignment()].join("\n") + pick(["", "\n"]);
}
