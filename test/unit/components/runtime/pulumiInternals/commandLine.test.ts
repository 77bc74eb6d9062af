import * as pulumi from "@pulumi/pulumi";
import { afterEach, expect, test, vi } from "vitest";
import { pulumiCommand } from "../../../../../components/runtime/pulumiInternals.ts";

vi.mock("../../../../../lib/system/ancestors.ts", () => ({ findAncestor: () => undefined }));
vi.mock("../../../../../lib/pulumi/packageFolder.ts", async (original) => ({
  ...(await original<object>()),
  isStartedByPulumi: () => true,
}));

afterEach(() => vi.restoreAllMocks());

test("a command line of Pulumi that cannot be read gets one warning", () => {
  const warn = vi.spyOn(pulumi.log, "warn").mockResolvedValue();
  pulumiCommand();
  pulumiCommand();
  expect(warn.mock.calls).toEqual([[expect.stringContaining("command line cannot be read")]]);
});
