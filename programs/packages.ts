/** The first step of a destroy: fails if the cluster cannot be fully removed, and saves data that would be lost. */
import { text } from "node:stream/consumers";
import { refuseMissingPackages } from "../lib/host/packageFolder.ts";
import { printResult } from "../lib/host/program.ts";
import type { TeardownInput } from "../lib/cluster/teardown/teardown.ts";

await printResult(async () => {
  refuseMissingPackages();
  // Older states give this command no input.
  const input = process.stdin.isTTY ? "" : await text(process.stdin);
  if (input === "") return;
  // Imported after the check, since the module needs those packages.
  const { prepareDestroy } = await import("../lib/apps/teardown.ts");
  await prepareDestroy(JSON.parse(input) as TeardownInput);
});
