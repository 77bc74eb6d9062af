import * as pulumi from "@pulumi/pulumi";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import type { MemberEventsInput } from "../../lib/cluster/events/send.ts";
import { describeCanaries, groupEventsOf } from "../../lib/cluster/plan/events.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { memberEventsType } from "../../lib/naming/resourceTypes.ts";
import { runTimeOf } from "../../lib/settings/groupEvents.ts";
import { type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { onOneLine } from "../../lib/output/printable.ts";

interface EventsArgs extends Pick<ScriptInput<MemberEventsInput>, "sender" | "members"> {
  /** The groups of those members. */
  readonly groups: readonly string[];
  /** Changes whenever a member is replaced, or a task has drifted. */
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
): ScriptComponent | undefined {
  const { engines, labels, nameOf, names, settings } = plan;
  const { advertise, events, guests, maxUnavailable } = settings;
  if (events.length === 0) return undefined;
  for (const note of describeCanaries(plan).map(onOneLine)) {
    recordFact(plan.recorded, { kind: "note", note });
    void pulumi.log.info(note);
  }
  const groupEvents = groupEventsOf(plan, groups);
  const runTimes = groupEvents.map((group) => runTimeOf(group.events));
  const input: ScriptInput<MemberEventsInput> = {
    events,
    groups: groupEvents,
    sender,
    members,
    // The host agent may be a process.
    others: advertise === undefined ? [...guests, names.host] : ["*"],
    engines: storedEngines(engines),
    labels,
    ...(settings.swarm === "services" && { swarm: { maxUnavailable } }),
    timeout: settings.convergenceTimeout + Math.max(...runTimes),
    revision: pulumi.output(containers).apply(hashOf),
  };
  const inputs = { events };
  const run = { inputs, create: "memberEvents", input, foldsInput: true, remembers: true };
  return new ScriptComponent(memberEventsType, nameOf("events"), run, optionsAfter(plan, formed));
}
