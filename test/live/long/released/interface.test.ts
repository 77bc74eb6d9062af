import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  extractProgram,
  extractRelease,
  programFile,
  readRecording,
  releases,
  releasesWithProgram,
} from "../../../interface/releases.ts";

// Needs the Git history, but no Docker engine.

test.each(releases)("the recorded interface of %s is that of its code", async (commit) => {
  expect(readRecording(commit)).toEqual(await extractRelease(commit));
});

test.each(releasesWithProgram)(
  "the recorded index.ts of %s is that of its code",
  async (commit) => {
    expect(readFileSync(programFile(commit), "utf8")).toBe(await extractProgram(commit));
  },
);
