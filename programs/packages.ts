/** The first step of a destroy: fails if the cluster cannot be fully removed, and saves data that would be lost. */
import { text } from "node:stream/consumers";
import type { StoredTeardownInput } from "../lib/cluster/teardown/teardown.ts";
import { clientEngine } from "../lib/docker/engine.ts";
import { refuseMissingPackages } from "../lib/pulumi/packageFolder.ts";
import { printResult } from "../lib/cluster/helperScript.ts";

await printResult(async () => {
  refuseMissingPackages();
  // A state of an early format gives this command no input.
  const input = process.stdin.isTTY ? "" : await text(process.stdin);
  if (input === "") return;
  // Imported after the check, since these modules need those packages.
  const { prepareDestroy } = await import("../lib/apps/teardown.ts");
  const { teardownInputFrom } = await import("../lib/cluster/teardown/teardown.ts");
  await prepareDestroy(teardownInputFrom(JSON.parse(input) as StoredTeardownInput, clientEngine()));
});
