import { expect, test } from "vitest";
import { checked, needed, parseProgramLine, text } from "../../../../github/support/program.ts";
import { errorLike } from "../../support/settings.ts";

const line = {
  usage: "node github/x.ts --stack NAME [--file FILE] [--all]",
  options: { stack: needed, file: text, all: { type: "boolean" } },
} as const;

test.each([
  [[], "--stack is missing."],
  [["--stack="], "--stack is missing."],
  [["--stack"], "Option '--stack <value>' argument missing."],
  [["--stack", "dev", "--nope"], "Unknown option '--nope'."],
  [["--stack", "dev", "more"], "Unexpected argument 'more'."],
])("%j is refused", (args, error) => {
  expect(() => parseProgramLine(line, args)).toThrow(`${error} Usage: ${line.usage}`);
});

test.each([
  ["run-url", ["", "javascript:alert(1)", "https://a b", "https://a)b", "https://a<b"]],
  ["commit", ["", "main", "abc1234", "A".repeat(40)]],
] as const)("--%s is none of %j", (option, values) => {
  for (const value of values) {
    expect(() => checked(option, value)).toThrow(
      errorLike(`--${option} must be …, but is "${value}"`),
    );
  }
});
