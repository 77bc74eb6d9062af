import * as pulumi from "@pulumi/pulumi";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import {
  type EventsRecord,
  planEvents,
  readEventsState,
  reasonToSend,
  recordedEvents,
} from "../../lib/cluster/events/record.ts";
import type { MemberEventsInput } from "../../lib/cluster/events/send.ts";
import { memberEventsType } from "../../lib/naming/resourceTypes.ts";
import { mayBeTargeted } from "../../lib/pulumi/pulumiCommand.ts";
import { isReviewed, recordFact } from "../../lib/review/facts.ts";
import { eventNote } from "../../lib/review/effects.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { pulumiCommand } from "../runtime/pulumiInternals.ts";
import { isRefreshOrDestroy } from "../runtime/runMode.ts";
import { type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";
import { optionsAfter, type StackPlan } from "../planning/model/stackPlan.ts";

interface EventsArgs extends Pick<ScriptInput<MemberEventsInput>, "sender" | "members"> {
  /** The groups of those members. */
  readonly groups: readonly string[];
  /** Changes whenever a member is added, replaced or removed, or gets other tags. */
  readonly membership: pulumi.Input<object>;
}

/** Sends the events that are due, and fails unless their handlers succeed. Undefined if the stack has no events. */
export function declareEvents(
  plan: StackPlan,
  { sender, members, groups, membership }: EventsArgs,
  formed: pulumi.Resource,
): pulumi.Resource | undefined {
  const { nameOf, recorded, settings } = plan;
  if (settings.events.length === 0) return undefined;
  const events = planEvents(settings, groups);
  const { sent, generation } = readEventsState(recorded);
  const known = { generation, events: recordedEvents(events) };
  const hash = pulumi.output(membership).apply(hashOf);
  const mayBeSent = !isRefreshOrDestroy() && mayBeTargeted(pulumiCommand(), nameOf("events"));
  if (pulumi.runtime.isDryRun() && mayBeSent)
    void knownValue(hash).then((members = "unknown") => announce(sent, { ...known, members }));
  const record = hash.apply((members) => ({ ...known, members }));
  const input: ScriptInput<MemberEventsInput> = { events, sender, members, record };
  const run = {
    inputs: { events: settings.events },
    create: "memberEvents",
    input,
    foldsInput: true,
    remembers: true,
    // Not from what the command prints, so that the state has it after a failure too.
    outputs: () => ({ attempted: record }),
  };
  return new ScriptComponent(memberEventsType, nameOf("events"), run, optionsAfter(plan, formed));
}

function announce(sent: Partial<EventsRecord>, wanted: EventsRecord): void {
  for (const { name, handlers } of wanted.events) {
    const reason = reasonToSend(name, sent, wanted);
    if (reason === undefined) continue;
    const event = { name, reason, isHandled: handlers.length > 0 };
    if (isReviewed()) recordFact({ kind: "event", ...event });
    else void pulumi.log.info(eventNote(event));
  }
}
