/** Removes an image that a stack has given up, and what earlier changes had left of others. */
import { answerInput } from "../lib/host/program.ts";
import { removeImage } from "../lib/docker/images/build.ts";

await answerInput(removeImage);
