/** Tests whether an agent starts in a new image, before any member is replaced; if not, it fails with the end of its log. */
import { answerInput } from "../lib/host/program.ts";
import { tryImage } from "../lib/cluster/membership/imageCheck.ts";

await answerInput(tryImage);
