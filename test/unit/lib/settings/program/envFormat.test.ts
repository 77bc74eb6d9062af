import { expect, test } from "vitest";
import { EnvFormatError } from "../../../../../lib/settings/program/envFormat.ts";
import { randomEnvFiles, variablesOf } from "../../../../support/envFiles.ts";
import { randomNumbers } from "../../../../support/random.ts";

/** The variables, or the error message. */
function outcomeOf(text: string) {
  try {
    return variablesOf(text);
  } catch (error) {
    if (error instanceof EnvFormatError) return error.message;
    throw error;
  }
}

test.each([
  ["A=pa#ss", "pa#ss"],
  ["A=#fff", "#fff"],
  ["A=a b  # note", "a b"],
  ['A="say \\"hi\\""', 'say "hi"'],
  ["A: 1", "1"],
  ["A: a=b", "a=b"],
  ["A: =b", "=b"],
  ["A:http://x?a=b", "http://x?a=b"],
  [" export A = 1 ", "1"],
  ["A=", ""],
  ["A=a\\nb", "a\\nb"],
  ['A="a\\n\\t\\\\n\\$B\\0101\\x" # note', "a\n\t\\n$BA\\x"],
  ["A='it\\'s\\n # $B'", "it's\\n # $B"],
  ['A="one\n# two"', "one\n# two"],
  ["A=`a`", "`a`"],
  ["A=1\nA=2", "2"],
])("%j gives %j, as in Compose", (text, value) => {
  expect(variablesOf(text)).toEqual({ A: value });
});

test.each([
  ["$B/${B}x", "b/bx"],
  ['"${B}" # note', "b"],
  ["'${B}'", "${B}"],
  ["pa$$word", "pa$word"],
  ["5$ {$1}", "5$ {$1}"],
  ["${B:-x}${E:-y}${E-z}", "by"],
  ["${B:+x}${E:+y}${E+z}", "xz"],
  ["${E:-(${B})}}", "(b)}"],
  ["${B:?}${E?}", "b"],
  ["$D", "$B"],
  ["$PATH", undefined],
  ["${LATER:-x}", undefined],
  ["${E:?needed}", undefined],
  ["${B", undefined],
  ["${B:-x", undefined],
  ["${1}", undefined],
])("%s expands to %s", (text, value) => {
  expect(variablesOf(`B=b\nE=\nD='$B'\nA=${text}\nLATER=1`)["A"]).toBe(value);
});

test("a name may have characters that Compose does not allow", () => {
  expect(variablesOf("Logging:Level=debug\na/b=1")).toEqual({
    "Logging:Level": "debug",
    "a/b": "1",
  });
});

test.each([
  "hunter2 is it",
  "A hunter2=1",
  "=hunter2",
  'A="hunter2\nB=2',
  'A="a"hunter2"',
  "A=hunter2\0",
])("%j is refused by its line number, without its content", (line) => {
  expect(outcomeOf(`# first\nOK='a\nb'\n${line}\n`)).toMatch(/^line 4 must(?!.*hunter2)/);
});

test("line endings and a byte order mark change nothing", () => {
  for (const text of Array.from({ length: 500 }, randomEnvFiles(14))) {
    for (const ending of ["\r\n", "\r"]) {
      expect(outcomeOf(text.replaceAll("\n", ending)), text).toEqual(outcomeOf(text));
    }
    expect(outcomeOf(`\uFEFF${text}`), text).toEqual(outcomeOf(text));
  }
});

test("any value comes back from double quotes, and any text is read or refused", () => {
  const random = randomNumbers(14);
  const characters = "aAn0 \t\n#=:'\"\\$é".split("");
  const pick = () => characters[Math.floor(random() * characters.length)]!;
  for (let round = 0; round < 2000; round++) {
    const value = Array.from({ length: Math.floor(random() * 12) }, pick).join("");
    expect(variablesOf(`A="${value.replaceAll(/["\\$]/g, "\\$&")}"`)).toEqual({ A: value });
    expect(() => outcomeOf(value)).not.toThrow();
  }
});

test.each([" ", "a", "\\", "a ", "#", "a:", '"', "a='' ", "a:''#\n", "a:'' ", "${A:-", "$A"])(
  "a long run of %j does not take quadratic time",
  (part) => {
    const text = part.repeat(2 ** 19 / part.length);
    const start = performance.now();
    for (const prefix of ["", "A=", 'A="', "A=''"]) outcomeOf(`${prefix}${text}!`);
    expect(performance.now() - start).toBeLessThan(5000);
  },
);
