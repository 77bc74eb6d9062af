import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { deploy } from "../../support/program.ts";
import { pulumiCommand } from "../../../../components/runtime/pulumiInternals.ts";
import { parsePulumiArguments } from "../../../../lib/pulumi/pulumiCommand.ts";

vi.mock(import("../../../../components/runtime/pulumiInternals.ts"), { spy: true });

afterEach(() => vi.restoreAllMocks());

test.each([
  ["preview", true],
  ["preview --target **::events", true],
  ["preview --target **::joiner-1", false],
])("%s announces the event: %s", async (line, isAnnounced) => {
  vi.mocked(pulumiCommand).mockReturnValue(parsePulumiArguments(line.split(" ")));
  const info = vi.spyOn(pulumi.log, "info").mockResolvedValue(undefined);
  await deploy({ preview: true, config: { events: '[{"name":"deploy"}]' } });
  const notes = info.mock.calls.map(([message]) => message);
  expect(notes.some((note) => note.includes("The event deploy is sent"))).toBe(isAnnounced);
});
