import { symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { testContinueOnError } from "../support/continueOnError.ts";
import { testPulumiContract } from "../support/pulumiContract/contract.ts";

testPulumiContract(
  (folder) => symlinkSync(resolve("node_modules"), join(folder, "node_modules")),
  // As in Pulumi.yaml. The long test runs without it, like the program of a user.
  { nodeargs: "--import=./lib/host/preload.mjs" },
);

testContinueOnError("e2e-continues");
