/** Keeps `rotate-key` from deploying what nobody has reviewed. */
import { ownCommand, upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { textReview } from "../../lib/review/markdown.ts";
import { hasOtherChanges } from "../../lib/review/otherChanges.ts";
import { changesResource } from "../../lib/review/preview.ts";
import { previewForReview } from "../preview/preview.ts";
import type { Stack } from "../stack/state.ts";
import { planRefreshOptions } from "../start/up.ts";

/**
 * Whether an earlier change of the gossip key has not been deployed completely.
 *
 * @throws UserError if an `up` would change more than the gossip key, or if that cannot be determined.
 */
export async function hasPendingKeyChange(target: Stack): Promise<boolean> {
  const { stack } = target;
  const preview = await previewForReview(target, await planRefreshOptions(target));
  if (preview.error !== undefined) {
    throw new UserError(
      `The gossip key was not rotated, because the preview has failed: ${preview.error}`,
    );
  }
  if (!hasOtherChanges(preview)) return (preview.steps ?? []).some(changesResource);
  throw new UserError(
    [
      "The gossip key was not rotated, because its `up` would also deploy this:",
      "",
      textReview(preview, { stack }),
      "",
      `Nothing was changed. Do one of these, and then run ${ownCommand("rotate-key", `--stack ${stack}`)} again:`,
      "  - to leave edits out: `git stash`, or check out the commit that is deployed. Undo edits by hand in files that Git does not track, such as `.env`",
      `  - to deploy all of it, which a repair or a moved image tag needs: ${upCommand(stack)}`,
    ].join("\n"),
  );
}
