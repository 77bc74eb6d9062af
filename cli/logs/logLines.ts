/** Turns the output of `docker logs --timestamps` into lines. */
import type { Mask } from "../../lib/output/masking.ts";

export interface LogLine {
  /** In RFC 3339; empty for a message of the docker client itself. */
  readonly time: string;
  readonly text: string;
}

/** Yields the masked lines of one of a container's streams. */
export async function* logLines(chunks: AsyncIterable<string>, mask: Mask): AsyncIterable<LogLine> {
  // `--tail` and `--since` count Docker's entries, so the first line may be the rest of a long one.
  let isFirst = true;
  for await (const line of linesOf(chunks)) {
    const [, time = ""] = /^(\d{4}-[\d-]+T\S+) /.exec(line) ?? [];
    // Docker splits a long line into entries of 16 KiB, and repeats the time before each, even within a word.
    const text = time === "" ? line : line.replaceAll(`${time} `, "");
    yield { time, text: mask(text, isFirst) };
    isFirst = false;
  }
}

/** Unlike `node:readline`, ends a line only at a line feed, as Docker does: what follows anything else has no time. */
async function* linesOf(chunks: AsyncIterable<string>): AsyncIterable<string> {
  let line = "";
  for await (const chunk of chunks) {
    const [continuation, ...beginnings] = chunk.split("\n");
    line += continuation!;
    for (const beginning of beginnings) {
      yield line.endsWith("\r") ? line.slice(0, -1) : line;
      line = beginning;
    }
  }
  if (line !== "") yield line;
}
