import * as pulumi from "@pulumi/pulumi";
import { specOf } from "../../lib/cluster/plan/agents.ts";
import { commandInputs } from "../../lib/cluster/state/commands.ts";
import {
  previewTemplateErrors,
  type TemplateCheckInput,
  templateCheckOf,
} from "../../lib/cluster/templates/check.ts";
import { untriedEditWarnings } from "../../lib/cluster/templates/config.ts";
import { ignoreEngineError } from "../../lib/docker/api.ts";
import { runError } from "../runtime/inputError.ts";
import { warn } from "../planning/checks/preflight.ts";
import { isRefreshOrDestroy, isUnitTest } from "../runtime/runMode.ts";
import { runScript, type ScriptInput } from "../runtime/runScript.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import type { WorkloadImage } from "./workloadImage.ts";

/**
 * Declares the command that fails if a group's template cannot work in its image. As a part of that image, it runs before
 * any configuration is written and any member is replaced.
 */
export function declareTemplateCheck(plan: StackPlan, group: string, image: WorkloadImage): void {
  const { agents, settings, labels, nameOf, recorded } = plan;
  const { workload } = settings.groups.find(({ name }) => name === group)!;
  const { edition } = agents.seedConfig;
  const check = templateCheckOf(`groups.${group}.workload`, workload!, labels, edition);
  if (check === undefined) return;
  const [passed] = commandInputs(recorded.resources, "templateCheck", { group });
  const keepsMembers = agents.joiners.some(
    (member) =>
      member.group === group && recorded.specs.get(member.name) === specOf(member.container),
  );
  if (passed && keepsMembers && !isRefreshOrDestroy())
    warn(untriedEditWarnings(check.setting, passed.templates, workload!.templates));
  const input: ScriptInput<TemplateCheckInput> = { image: image.name, ...check };
  const dependsOn = checkInPreview(plan, passed, group, { image: image.ref, ...check }).then(
    () => [],
  );
  const run = {
    identity: { role: "templateCheck" },
    create: "templates check",
    input,
    foldsInput: true,
  } as const;
  runScript(nameOf(`${group}-workload-templates`), run, { parent: image, dependsOn });
}

/** A preview runs no command. */
async function checkInPreview(
  { engines, generations, workloadImages }: StackPlan,
  passed: TemplateCheckInput | undefined,
  group: string,
  input: TemplateCheckInput,
): Promise<void> {
  if (!pulumi.runtime.isDryRun() || generations.isOffline || isUnitTest() || isRefreshOrDestroy())
    return;
  if (JSON.stringify(passed) === JSON.stringify(input)) return;
  const { serfImage } = workloadImages.get(group)!;
  const error = await previewTemplateErrors(engines[0], input, serfImage).catch(ignoreEngineError);
  if (error !== undefined) throw runError(error);
}
