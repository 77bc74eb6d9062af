/** `npm run preview`: shows what `up` would change. */
import { writeFile } from "node:fs/promises";
import { UserError } from "../lib/host/errors.ts";
import { offlineVariable } from "../lib/cluster/preflight/offline.ts";
import { failedReview, markdownReview, textReview } from "../lib/review/markdown.ts";
import { isRefusedOnly, refusal, parsePreview, reasonOf } from "../lib/review/preview.ts";
import { pulumiTools, pulumiWithImages } from "./setup/toolchain.ts";
import { print } from "../lib/host/printable.ts";
import { addOrigin, clearPlan, originOf } from "./support/plan.ts";
import { judgedPreview, outputFile, policyFlags } from "./support/preview.ts";
import { type Arguments, command, type CommandStack } from "./support/stack/arguments.ts";
import { requirePassphrase } from "./support/stack/passphrase.ts";
import { scratchBackend } from "./support/stack/settings.ts";
import { pulumi } from "./support/stack/stack.ts";

const line = {
  command: "npm run preview",
  purpose:
    "Shows what `npm start` would change. When no engine answers, it compares with the state only.",
  options: {
    offline: { help: "does not contact the engine" },
    summary: { help: "prints what happens to which member or service, and in which order" },
    markdown: { value: "FILE", help: "writes a review for a pull request to a file" },
    "save-plan": { value: "FILE", help: "saves a plan that `npm start -- --plan FILE` applies" },
  },
  state: "usable",
} as const;

let isReviewed = false;

await command(line, preview, async ({ stack, options: { markdown } }, error) => {
  if (markdown === undefined || isReviewed) return;
  const review = failedReview(undefined, error.message, stack);
  await writeReview(outputFile("markdown", markdown), review);
});

async function preview(given: Arguments<typeof line.options> & CommandStack): Promise<number> {
  const { stack, settings, exists, options } = given;
  const { offline = false, summary = false, markdown } = options;
  const review = markdown === undefined ? undefined : outputFile("markdown", markdown);
  const plan = await planOf(given, options["save-plan"]);
  const { env } = await (offline ? pulumiTools() : pulumiWithImages());
  if (!exists) requirePassphrase(env);
  // A stack that does not exist is previewed in a scratch backend, so that it is not created.
  const backend = exists ? env : await scratchBackend(stack, env);
  const variables = { ...backend, ...(offline && { [offlineVariable]: "true" }) };
  const flags = plan === undefined ? [] : ["--save-plan", plan.file];
  if (!summary && review === undefined) {
    const args = ["preview", ...policyFlags(stack), ...flags, "--stack", stack];
    const code = await pulumi(args, variables);
    if (code === 0) await plan?.complete();
    return code;
  }
  const place = { ...given, env: variables };
  const { isWhole, output, said, violations } = await judgedPreview(place, ...flags);
  const found = parsePreview(output);
  if (found === undefined || !(isWhole || isRefusedOnly(found, violations))) {
    throw new UserError(reasonOf(found, said || output));
  }
  const { isUnderMaintenance } = settings;
  // It may be `all`.
  const maxUnavailable = Number(settings.value("maxUnavailable")) || undefined;
  const reviewed = { stack, maxUnavailable, isUnderMaintenance, violations };
  if (review !== undefined) await writeReview(review, markdownReview(found, reviewed));
  isReviewed = true;
  if (summary) print(textReview(found, reviewed));
  const refused = refusal(violations);
  if (refused !== "") throw new UserError(refused.trim());
  await plan?.complete();
  return 0;
}

async function planOf(place: CommandStack, typed: string | undefined) {
  if (typed === undefined) return undefined;
  const file = outputFile("save-plan", typed);
  await clearPlan(file);
  if (!place.exists) {
    const { stack } = place;
    throw new UserError(
      `Stack ${stack} is not in the backend, so a plan for it cannot be saved; create it first: ` +
        `\`npm run pulumi -- stack init ${stack}\`.`,
    );
  }
  const origin = originOf(place);
  return { file, complete: () => addOrigin(file, origin) };
}

async function writeReview(file: string, text: string): Promise<void> {
  await writeFile(file, text).catch((error: unknown) => {
    throw new UserError(
      `--markdown is "${file}", which cannot be written: ${(error as Error).message}`,
    );
  });
}
