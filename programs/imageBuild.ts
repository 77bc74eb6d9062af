/** Builds an image with the docker client, on the client's engine. */
import { runWithStdinInput } from "../lib/host/program.ts";
import { buildImage } from "../lib/docker/images/build.ts";

await runWithStdinInput(buildImage);
