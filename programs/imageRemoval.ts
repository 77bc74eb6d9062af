/** Removes an image that a stack no longer uses, and leftover images from earlier changes. */
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";
import { removeImage } from "../lib/docker/images/build.ts";

await runWithStdinInput(removeImage);
