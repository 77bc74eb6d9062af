/** Checks that an agent starts in a new image before any member is replaced. Fails with the tail of the agent's log. */
import { answerInput } from "../lib/host/program.ts";
import { tryImage } from "../lib/cluster/membership/imageCheck.ts";

await answerInput(tryImage);
