import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { commandsByTopic, help } from "../../../../cli/commandLines/help.ts";
import { parseCommandLine } from "../../../../cli/stack/arguments.ts";

const lines = Object.values(commandsByTopic).flat();
const longLines = (text: string) => text.split("\n").filter((line) => line.length > 80);

test("`help` lists exactly the npm scripts for users, in 80 columns", () => {
  const { scripts } = JSON.parse(readFileSync("package.json", "utf8")) as {
    scripts: Record<string, string>;
  };
  const names = Object.keys(scripts).filter((name) => /cli\/\w+\.ts$/.test(scripts[name]!));
  const list = execFileSync(process.execPath, ["cli/help.ts"], { encoding: "utf8" });
  expect(["help", ...list.match(/(?<=^ {2})\S+/gm)!].sort()).toEqual(names.sort());
  expect(longLines(list)).toEqual([]);
});

test.each(lines)("the help of $name fits 80 columns, and loses no word", (line) => {
  expect(longLines(help(line))).toEqual([]);
  const options = Object.values(line.options ?? {}).map((option) => option.help);
  for (const text of [line.summary, line.details ?? "", ...options])
    expect(help(line).replaceAll(/\s+/g, " ")).toContain(text);
});

test.each(lines)("$name accepts its example", (line) => {
  expect(() => parseCommandLine(line, line.example.match(/\S+/g) ?? [])).not.toThrow();
});
