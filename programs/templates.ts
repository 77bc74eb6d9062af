/** `check` finds the errors of a group's templates before any member is changed. `await` waits until the members use them. */
import { awaitTemplates } from "../lib/cluster/templates/apply.ts";
import { checkTemplates } from "../lib/cluster/templates/check.ts";
import { runWithStdinInput } from "../lib/cluster/helperScript.ts";

await runWithStdinInput({
  check: checkTemplates,
  await: awaitTemplates,
});
