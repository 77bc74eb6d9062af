/** `npm run preview`: shows what `up` would change. */
import { ownCommand } from "../lib/output/advice.ts";
import { UserError } from "../lib/system/errors.ts";
import { offlineVariable } from "../lib/cluster/preflight/offline.ts";
import {
  failedReview,
  markdownReport,
  markdownReview,
  textReview,
} from "../lib/review/markdown.ts";
import { failedOnlyByPolicy, refusal } from "../lib/review/preview.ts";
import { deployCommands } from "./commandLines/deploy.ts";
import { pulumiTools, pulumiWithImages } from "./setup/toolchain.ts";
import { print } from "../lib/output/printable.ts";
import { behindBaseCautions } from "./preview/behindBase.ts";
import { runBuildCheck } from "./preview/buildCheck/run.ts";
import { addOrigin, clearPlan, originOf, refuseRunnerEngine } from "./start/plan.ts";
import {
  previewForReview,
  outputFile,
  policyEnvironment,
  policyFlags,
  reviewWriter,
} from "./preview/preview.ts";
import type { Arguments } from "./stack/arguments.ts";
import { command } from "./stack/command.ts";
import type { CommandStack } from "./stack/load.ts";
import { pulumiEnvironment } from "./stack/engineOfStack.ts";
import { requirePassphrase } from "./backend/passphrase.ts";
import { announceNewStack } from "./stack/selection.ts";
import { refuseLargeConfig, scratchBackend } from "./stack/settings.ts";
import { pulumi } from "./pulumi/run.ts";
import { planRefreshOptions } from "./start/up.ts";

let isReviewed = false;

await command(deployCommands.preview, preview, {
  async withoutStack({ stack, options: { build, markdown, ...others } }) {
    if (!build) return undefined;
    const [other] = Object.keys(others);
    if (other) throw new UserError(`--build cannot be combined with --${other}; run two commands.`);
    return await runBuildCheck(stack, markdown);
  },
  async onError({ stack, options: { build, markdown } }, { message }) {
    if (isReviewed) return;
    const review = build
      ? markdownReport("Images of stack", stack, "The build check could not run.", [], [message])
      : failedReview(message, stack);
    await reviewWriter(markdown)(review);
  },
});

async function preview(
  invocation: Arguments<typeof deployCommands.preview.options> & CommandStack,
): Promise<number> {
  const { stack, exists, options } = invocation;
  const { offline = false, summary = false, markdown } = options;
  const writeReview = reviewWriter(markdown);
  const plan = await preparePlan(invocation, options["save-plan"]);
  await announceNewStack(invocation);
  const tools = await (offline ? pulumiTools() : pulumiWithImages(invocation.engine));
  const env = pulumiEnvironment(tools.env, invocation);
  if (!exists) requirePassphrase(env);
  await refuseLargeConfig(stack, env);
  // A stack that does not exist is previewed in a scratch backend, so that it is not created.
  const backend = exists ? env : await scratchBackend(stack, env);
  const variables = policyEnvironment({
    ...backend,
    ...(offline && { [offlineVariable]: "true" }),
  });
  const flags = [...policyFlags(stack), ...(plan ? ["--save-plan", plan.file] : [])];
  if (plan !== undefined && !offline) flags.push(...(await planRefreshOptions(invocation)));
  if (!summary && markdown === undefined) {
    const code = await pulumi(["preview", ...flags, "--stack", stack], variables);
    if (code === 0) await plan?.complete();
    return code;
  }
  const target = { ...invocation, env: variables };
  const reviewed = await previewForReview(target, flags);
  if (reviewed.error !== undefined && !failedOnlyByPolicy(reviewed))
    throw new UserError(reviewed.error);
  const reviewOptions = {
    stack,
    cautions: await behindBaseCautions(target),
  } as const;
  await writeReview(markdownReview(reviewed, reviewOptions));
  isReviewed = true;
  if (summary) print(textReview(reviewed, reviewOptions));
  const refusalMessage = refusal(reviewed);
  if (refusalMessage !== "") throw new UserError(refusalMessage.trim());
  await plan?.complete();
  return 0;
}

async function preparePlan(target: CommandStack, planPath: string | undefined) {
  if (planPath === undefined) return undefined;
  const file = outputFile("save-plan", planPath);
  await clearPlan(file);
  refuseRunnerEngine(target);
  if (!target.exists) {
    const { stack } = target;
    throw new UserError(
      `Stack ${stack} is not in the backend, so a plan for it cannot be saved; create it first: ` +
        `${ownCommand("pulumi", `stack init ${stack}`)}.`,
    );
  }
  const origin = originOf(target);
  return { file, complete: () => addOrigin(file, origin) };
}
