// Runs in the policy pack's process before Pulumi's SDK is loaded. Pulumi's own language host ignores the option in
// PulumiPolicy.yaml, so `npm run preview` also names this file in NODE_OPTIONS, which every other process gets too.
if (process.argv[1]?.includes("run-policy-pack")) {
  await import("../lib/host/preload.mjs");
  (await import("../lib/pulumi/sdkPatches.mjs")).stubCompiler();
}
