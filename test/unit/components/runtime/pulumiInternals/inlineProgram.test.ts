import { afterEach, expect, test, vi } from "vitest";
import { pulumiCommand } from "../../../../../components/runtime/pulumiInternals.ts";

afterEach(() => vi.unstubAllEnvs());

test("each run of an inline program has the options of its own time", () => {
  expect(pulumiCommand().excluded ?? []).toEqual([]);
  vi.stubEnv("PULUMI_OPTION_EXCLUDE", "**::app-joiner-1");
  expect(pulumiCommand().excluded).toEqual(["**::app-joiner-1"]);
  vi.unstubAllEnvs();
  expect(pulumiCommand().excluded ?? []).toEqual([]);
});
