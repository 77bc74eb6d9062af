import * as pulumi from "@pulumi/pulumi";
import type { TemplatesInput } from "../../lib/cluster/templates/apply.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { renderedTemplatesType } from "../../lib/naming/resourceTypes.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { ScriptComponent, type ScriptInput } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import type { Members } from "./clusterBase.ts";

/**
 * Waits until the members of each group have rendered its templates, and have reloaded their workloads.
 *
 * @param formed completes when the members are alive.
 */
export function declareRenderedTemplates(
  plan: StackPlan,
  joiners: Members,
  formed: pulumi.Resource,
): ScriptComponent[] {
  const { agents, engines, labels, nameOf } = plan;
  return agents.joinerGroups.flatMap(({ group, templates }) => {
    if (templates === undefined) return [];
    const isInGroup = (member: { readonly group: string }) => member.group === group;
    const input: ScriptInput<TemplatesInput> = {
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
    const name = nameOf(`${group}-templates`);
    const run = { create: "templates await", input, foldsInput: true };
    const component = new ScriptComponent(
      renderedTemplatesType,
      name,
      run,
      optionsAfter(plan, formed),
    );
    return identify(component, { group });
  });
}
