import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { commandsByTopic } from "../../../../cli/commandLines/help.ts";
import { withCommands } from "../../../../cli/development/commandReference.ts";

const text = readFileSync("docs/reference/commands.md", "utf8");

test("the command reference is up to date", () => {
  expect(withCommands(text)).toBe(text);
});

test.each(Object.values(commandsByTopic).flat())("it has $name with its options", (line) => {
  const section = text.split("\n### `").find((part) => /^[\w-]+/.exec(part)?.[0] === line.name);
  expect(section).toContain(line.summary);
  for (const name of Object.keys(line.options ?? {})) expect(section).toContain(`  --${name}`);
});
