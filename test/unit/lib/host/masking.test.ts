import { expect, test } from "vitest";
import { maskOf } from "../../../../lib/host/masking.ts";
import { quoted } from "../../../../lib/host/printable.ts";
import { randomNumbers } from "../../../support/random.ts";

const key = "-----BEGIN KEY-----\r\nMIIEvQIBADANBg\r\nAQ==\r\n-----END KEY-----\r\n";

test.each([
  ["a password", ["hunter2"], "login hunter2 failed", "login [secret] failed"],
  ["a value that was stored with a line break", ["hunter2\n"], "(hunter2)", "([secret])"],
  ["a key, once", [key], `bad key ${key}exit`, "bad key [secret]\r\nexit"],
  ["one line of a key", [key], "12:00 AQ== 12:01", "12:00 [secret] 12:01"],
  ["a value in JSON", ['a"b\\c'], JSON.stringify({ pw: 'a"b\\c' }), '{"pw":"[secret]"}'],
  ["a value in Python's JSON", ["größe"], '"gr\\u00f6\\u00dfe"', '"[secret]"'],
  ["a value in Go's JSON", ["a&b<ü"], '"a\\u0026b\\u003cü"', '"[secret]"'],
  ["a value in single quotes", ['a"b\\c'], `'a"b\\\\c'`, "'[secret]'"],
  ["a value in a URL", ["p@ss/1"], "db://me:p%40ss%2F1@db", "db://me:[secret]@db"],
  ["a value that the shell has split", ["open  \tsesame"], "open sesame!", "[secret]!"],
  ["a value with a coloured part", ["hunter2"], "hun\u001b[01;31m\u001b[Kter2", "[secret]"],
  ["values that overlap", ["abcd", "cdef", "bcd"], "(abcdef)", "([secret])"],
  ["a value that overlaps itself", ["abab"], "(ababab)", "([secret])"],
  ["a value that is part of the mark", ["hunter2", "secret"], "hunter2", "[secret]"],
  ["nothing for an empty value or a brace", ["", '{\n"a": 1\n}'], "{ }", "{ }"],
])("masks %s", (_, secrets, text, expected) => {
  expect(maskOf(secrets)(text)).toBe(expected);
});

test("masks the rest of a secret only where the text may have been cut", () => {
  const mask = maskOf(["größer-als-alles"]);
  expect(mask("\ufffder-als-alles ok", true)).toBe("[secret] ok");
  expect(mask("alles ok")).toBe("alles ok");
  expect(mask("see alles", true)).toBe("see alles");
});

test("wherever output is cut and shortened, no part of a secret is left, and every other word is", () => {
  for (let seed = 0; seed < 500; seed++) {
    const random = randomNumbers(seed);
    const below = (limit: number) => Math.floor(random() * limit);
    const pick = <T>(items: readonly T[]) => items[below(items.length)]!;
    // Only secrets have these letters.
    const line = () =>
      Array.from({ length: 3 + below(70) }, () => pick(Array.from("ABCDÄ日"))).join("");
    const secrets = Array.from({ length: 1 + below(3) }, () =>
      Array.from({ length: 1 + below(4) }, line).join(pick(["\n", "\r\n", "\n  "])),
    );
    const spellings = [
      (secret: string) => secret,
      (secret: string) => JSON.stringify(secret),
      (secret: string) => secret.replaceAll(/^/gm, "12:00 "),
      (secret: string) => secret.replaceAll(/\s+/g, " "),
      (secret: string) => secret.replaceAll("A", "\u001b[31mA\u001b[0m"),
    ];
    const words = Array.from({ length: 6 }, (_, index) => `w${index}${"x".repeat(below(400))}`);
    const parts = words.map((word) => word + pick(spellings)(pick(secrets)));
    const output = parts.join(pick(["", " ", "\n", "\r"]));
    const mask = maskOf(secrets);

    expect(quoted(mask(output)), `seed ${seed}`).not.toMatch(/[ABCDÄ日]/);
    expect(mask(output).match(/w\dx*/g), `seed ${seed}`).toEqual(words);
    // Up to three characters at the cut cannot be told from other text.
    const bytes = Buffer.from(output.replaceAll("\u001b[31m", "").replaceAll("\u001b[0m", ""));
    const rest = bytes.subarray(below(bytes.length)).toString();
    expect(mask(rest, true), `seed ${seed}`).not.toMatch(/[ABCDÄ日]{4}/);
  }
});
