// Runs in the program's process before Pulumi's SDK is loaded; see Pulumi.yaml. It speeds up the start (measured in
// test/bench/README.md), lets index.ts export outputs, and exits the process if its output is closed. It does not
// change the declared resources.
import "./compileCache.mjs";
import { withLoopback } from "../system/proxies.mjs";
import { allowNamedExports, stubUnusedModules } from "../pulumi/sdkPatches.mjs";

// The SDK uses gRPC on loopback, which would go through a proxy if the environment names one.
const { no_grpc_proxy, no_proxy } = process.env;
process.env["no_grpc_proxy"] = withLoopback(no_grpc_proxy || no_proxy);

// If Pulumi was killed, for example by `pulumi preview | head`, the SDK reports that it cannot write, which fails
// as well, and so on until the memory is full.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => process.exit(1));

stubUnusedModules();
allowNamedExports();
