import { expect, test } from "vitest";
import { extractRelease, readRecording, releases } from "../../../interface/releases.ts";

// Needs the Git history, but no Docker engine.

test.each(releases)("the recorded interface of %s is that of its code", async (commit) => {
  expect(readRecording(commit)).toEqual(await extractRelease(commit));
});
