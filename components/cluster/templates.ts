/** The resources before and after the members get a group's templates, which are a part of its reloadable config. */
import * as pulumi from "@pulumi/pulumi";
import { commandInputs } from "../../lib/cluster/state/recorded.ts";
import type { TemplatesInput } from "../../lib/cluster/templates/apply.ts";
import {
  previewTemplateErrors,
  type TemplateCheckInput,
  templateCheckOf,
} from "../../lib/cluster/templates/check.ts";
import { ignoreEngineError } from "../../lib/docker/images/pull.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { runError } from "../stack/inputError.ts";
import { isRefreshOrDestroy, isUnitTest } from "../stack/runMode.ts";
import { runScript, ScriptComponent, type ScriptInput } from "../stack/runScript.ts";
import { optionsAfter, type StackPlan } from "../stack/stackPlan.ts";
import type { Members } from "./member.ts";
import type { WorkloadImage } from "./workloadImage.ts";

/**
 * Declares the command that fails if a group's template cannot work in its image. As a part of that image, it runs before
 * any configuration is written and any member is replaced.
 */
export function declareTemplateCheck(plan: StackPlan, group: string, image: WorkloadImage): void {
  const { settings, labels, nameOf } = plan;
  const { workload } = settings.groups.find(({ name }) => name === group)!;
  const check = templateCheckOf(`groups.${group}.workload`, workload!, labels);
  if (check === undefined) return;
  const id = `${group}-workload-templates`;
  const input: ScriptInput<TemplateCheckInput> = { image: image.name, ...check };
  const dependsOn = checkInPreview(plan, id, group, { image: image.ref, ...check }).then(() => []);
  runScript(nameOf(id), { create: "templates check", input }, { parent: image, dependsOn });
}

/** A preview runs no command. */
async function checkInPreview(
  { engines, generations, recorded, workloadImages }: StackPlan,
  id: string,
  group: string,
  input: TemplateCheckInput,
): Promise<void> {
  if (!pulumi.runtime.isDryRun() || generations.isOffline || isUnitTest() || isRefreshOrDestroy())
    return;
  const [passed] = commandInputs(recorded.resources, new RegExp(`::${id}$`));
  if (JSON.stringify(passed) === JSON.stringify(input)) return;
  const { serfImage } = workloadImages.get(group)!;
  const error = await previewTemplateErrors(engines[0], input, serfImage).catch(ignoreEngineError);
  if (error !== undefined) throw runError(error);
}

/** Waits until the members of a group have rendered its templates, and have reloaded their workloads. */
class RenderedTemplates extends ScriptComponent {
  constructor(
    name: string,
    input: ScriptInput<TemplatesInput>,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("serf:cluster:RenderedTemplates", name, { create: "templates await", input }, opts);
  }
}

/** @param formed completes when the members are alive. */
export function declareRenderedTemplates(
  plan: StackPlan,
  joiners: Members,
  formed: pulumi.Resource,
): pulumi.Resource[] {
  const { agents, engines, labels, nameOf } = plan;
  return agents.joinerGroups.flatMap(({ group, templates }) => {
    if (templates === undefined) return [];
    const isInGroup = (_: unknown, index: number) => agents.joiners[index]!.group === group;
    const input = {
      setting: `groups.${group}.workload`,
      revision: templates.revision,
      startTimeout: templates.startTimeout,
      members: agents.joiners.filter(isInGroup).map(({ name }) => name),
      containers: pulumi.all(
        joiners.containers.filter(isInGroup).map(({ resource }) => resource.id),
      ),
      engines: storedEngines(engines),
      labels,
    };
    return new RenderedTemplates(nameOf(`${group}-templates`), input, optionsAfter(plan, formed));
  });
}
