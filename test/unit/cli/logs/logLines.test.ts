import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { type LogLine, logLines } from "../../../../cli/logs/logLines.ts";
import { maskOf } from "../../../../lib/output/masking.ts";
import { onOneLine, printable, quoted } from "../../../../lib/output/printable.ts";
import { randomNumbers } from "../../../support/random.ts";

const time = "2026-12-31T12:00:00.000000001Z";

async function read(chunks: readonly string[], secrets: string[] = []): Promise<LogLine[]> {
  const lines = Readable.from(logLines(Readable.from(chunks), maskOf(secrets)));
  return (await lines.toArray()) as LogLine[];
}

test("a carriage return ends no line, unless a line feed follows", async () => {
  expect(await read([`${time} 10%\rFATAL: disk full\r`, `\n${time} \n${time} last`])).toEqual([
    { time, text: "10%\rFATAL: disk full" },
    { time, text: "" },
    { time, text: "last" },
  ]);
});

test("a message of the docker client keeps its first word", async () => {
  const text = "Error: No such container";
  expect(await read([`${text}\n`])).toEqual([{ time: "", text }]);
});

test("a secret is masked where Docker has split a long line, also if the log begins there", async () => {
  const log = `${time} sesame, and open ${time} sesame\n`;
  expect(await read([log], ["open sesame"])).toEqual([{ time, text: "[secret], and [secret]" }]);
});

/** Every control character but the line feed, Unicode's line breaks, and the sequences of progress bars. */
const controls = [
  ...Array.from({ length: 0xa0 }, (_, code) => String.fromCharCode(code)).filter((character) =>
    /(?!\n)\p{Cc}/u.test(character),
  ),
  ...["\u2028", "\u2029", "\u001b[2K ", "\u001b[1A ", "\u001b]0;", "\u001b[", "\u001b[31m "],
  ...Array.from({ length: 10 }, () => ["\r", "\u001b"]).flat(),
];

test("no word is lost around a control character, in `logs` or in a message", async () => {
  const vocabulary = /FATAL|disk|100%|Größe|日本/g;
  for (let seed = 0; seed < 300; seed++) {
    const random = randomNumbers(seed);
    const below = (limit: number) => Math.floor(random() * limit);
    const pick = <T>(items: readonly T[]) => items[below(items.length)]!;
    const word = () => pick(controls) + pick(vocabulary.source.split("|"));
    const lines = Array.from({ length: 4 }, () => Array.from({ length: 8 }, word).join(""));
    // Docker splits lines into entries, and the pipe splits those into chunks.
    const split = (text: string) => text.match(new RegExp(`[^]{1,${5 + below(60)}}`, "g"))!;
    const entries = lines.flatMap((line) =>
      split(line).map(
        (entry, index, all) => `${time} ${entry}${index === all.length - 1 ? "\n" : ""}`,
      ),
    );
    const logged = (await read(split(entries.join("")))).map(({ text }) => printable(text));

    const expected = lines.map((line) => line.match(vocabulary));
    for (const shown of [logged, quoted(lines.join("\n")).split("\n"), lines.map(onOneLine)]) {
      expect(
        shown.map((line) => line.match(vocabulary)),
        `seed ${seed}`,
      ).toEqual(expected);
      expect(shown.join(""), `seed ${seed}`).not.toMatch(/(?!\t)\p{Cc}/u);
    }
  }
});
