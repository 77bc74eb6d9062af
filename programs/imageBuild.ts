/** Builds an image with the docker client, on the client's engine. For a workload, prints the image that it has used. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { buildMemberImage } from "../lib/cluster/workloads/build.ts";

await runWithStdinInput(buildMemberImage);
