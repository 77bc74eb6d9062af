import { expect, test } from "vitest";
import { maskOf } from "../../../../lib/output/masking.ts";
import { quoted } from "../../../../lib/output/printable.ts";
import { randomNumbers } from "../../../support/random.ts";
import cases from "../../../support/maskingCases.json" with { type: "json" };

test.each(cases)("masks $name", ({ secrets, text, isCut, masked }) => {
  expect(maskOf(secrets)(text, isCut)).toBe(masked);
});

test("masks a line of a secret that is printed without its indentation", () => {
  expect(maskOf(["login:\n  hunter2  \n"])("(hunter2)")).toBe("([secret])");
});

test("masks the rest of a secret that was cut within a character", () => {
  expect(maskOf(["größer-als-alles"])("\ufffder-als-alles ok", true)).toBe("[secret] ok");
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
