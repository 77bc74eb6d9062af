import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  extractProgram,
  extractRelease,
  programFile,
  readRecording,
} from "../../../interface/releases.ts";

// Needs the Git history, but no Docker engine.

test("the recorded interface is that of the release's code", async () => {
  expect(readRecording()).toEqual(await extractRelease());
});

test("the recorded index.ts is that of the release's code", async () => {
  expect(readFileSync(programFile, "utf8")).toBe(await extractProgram());
});
