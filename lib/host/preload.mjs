// Runs in the program's process before Pulumi's SDK is loaded; Pulumi.yaml names it. It makes the program start
// faster, for which test/bench/README.md has the figures, and exit if nobody reads its output. It does not change what
// the program declares.
import "./compileCache.mjs";
import { withLoopback } from "./proxies.mjs";
import { stubUnusedModules } from "./sdkPatches.mjs";

// The SDK uses gRPC on loopback, which would go through a proxy if the environment names one.
const { no_grpc_proxy, no_proxy } = process.env;
process.env["no_grpc_proxy"] = withLoopback(no_grpc_proxy || no_proxy);

// If Pulumi was killed, for example by `pulumi preview | head`, the SDK reports that it cannot write, which fails
// as well, and so on until the memory is full.
for (const stream of [process.stdout, process.stderr]) stream.on("error", () => process.exit(1));

stubUnusedModules();
