// Runs in the policy pack's process before Pulumi's SDK is loaded; PulumiPolicy.yaml names it.
import "../lib/host/preload.mjs";
import { stubCompiler } from "../lib/host/sdkPatches.mjs";

stubCompiler();
