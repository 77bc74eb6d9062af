import * as pulumi from "@pulumi/pulumi";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import type { MemberEventsInput } from "../../lib/cluster/events/send.ts";
import { memberEventsType } from "../../lib/naming/resourceTypes.ts";
import { eventsOf, runTimeOf } from "../../lib/settings/groupEvents.ts";
import { type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";

interface EventsArgs extends Pick<ScriptInput<MemberEventsInput>, "sender" | "members"> {
  /** The groups of those members. */
  readonly groups: readonly string[];
  /** Changes whenever a member is replaced. */
  readonly containers: pulumi.Input<object>;
}

/**
 * The members run the declared events themselves. This fails unless all have succeeded, and then sends the changed events
 * to guests and other stacks. Undefined if the stack has no events.
 */
export function declareEvents(
  plan: StackPlan,
  { sender, members, groups, containers }: EventsArgs,
  formed: pulumi.Resource,
): pulumi.Resource | undefined {
  const { nameOf, settings } = plan;
  if (settings.events.length === 0) return undefined;
  const byGroup = new Map(groups.map((group) => [group, eventsOf(settings, group)]));
  const input: ScriptInput<MemberEventsInput> = {
    events: settings.events.map((event) => ({
      ...event,
      groups: [...byGroup].flatMap(([group, own]) =>
        own.some(({ name }) => name === event.name) ? group : [],
      ),
    })),
    sender,
    members,
    timeout: settings.convergenceTimeout + Math.max(...[...byGroup.values()].map(runTimeOf)),
    revision: pulumi.output(containers).apply(hashOf),
  };
  const inputs = { events: settings.events };
  const run = { inputs, create: "memberEvents", input, foldsInput: true, remembers: true };
  return new ScriptComponent(memberEventsType, nameOf("events"), run, optionsAfter(plan, formed));
}
