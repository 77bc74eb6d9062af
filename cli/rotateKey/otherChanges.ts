/** Keeps `rotate-key` from deploying what nobody has reviewed. */
import { ownCommand, upCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { textReview } from "../../lib/review/markdown.ts";
import { hasOtherChanges } from "../../lib/review/otherChanges.ts";
import { parsePreview, reasonOf } from "../../lib/review/preview.ts";
import { previewWithFacts } from "../preview/preview.ts";
import type { Stack } from "../stack/state.ts";
import { planRefreshOptions } from "../start/up.ts";

/** @throws UserError if an `up` would change more than the gossip key, or if that cannot be determined. */
export async function refuseOtherChanges(target: Stack): Promise<void> {
  const { stack, settings } = target;
  const flags = await planRefreshOptions(target);
  const { isWhole, output, stderr, facts } = await previewWithFacts(target, ...flags);
  const parsed = parsePreview(output);
  if (parsed === undefined || !isWhole) {
    throw new UserError(
      `The gossip key was not rotated, because the preview has failed: ${reasonOf(parsed, stderr || output)}`,
    );
  }
  const preview = { ...parsed, facts };
  if (!hasOtherChanges(preview)) return;
  const maxUnavailable = Number(settings.value("maxUnavailable")) || undefined;
  throw new UserError(
    [
      "The gossip key was not rotated, because its `up` would also deploy this:",
      "",
      textReview(preview, { stack, maxUnavailable }),
      "",
      `Nothing was changed. Do one of these, and then run ${ownCommand("rotate-key", `--stack ${stack}`)} again:`,
      "  - to leave edits out: `git stash`, or check out the commit that is deployed",
      `  - to deploy all of it, which a repair or a moved image tag needs: ${upCommand(stack)}`,
    ].join("\n"),
  );
}
