import * as pulumi from "@pulumi/pulumi";
import type { MemberEventsInput } from "../../lib/cluster/membership/events.ts";
import { type ScriptInput, ScriptComponent } from "../stack/runScript.ts";

export interface MemberEventsArgs {
  /** The events to send. */
  readonly events: MemberEventsInput["events"];
  /** The agent that sends them. */
  readonly sender: pulumi.Input<MemberEventsInput["sender"]>;
  /** The members of the formed cluster. */
  readonly members: pulumi.Input<MemberEventsInput["members"]>;
  /** Changes whenever a member restarts. */
  readonly incarnations: pulumi.Input<MemberEventsInput["incarnations"]>;
}

/** Sends events after each deployment that has changed the members. */
export class MemberEvents extends ScriptComponent {
  constructor(name: string, args: MemberEventsArgs, opts?: pulumi.ComponentResourceOptions) {
    const { events, sender, members, incarnations } = args;
    const input: ScriptInput<MemberEventsInput> = { events, sender, members, incarnations };
    // The previous output tells the script which members it last ran for.
    const run = {
      inputs: { events },
      create: "memberEvents",
      input,
      foldsInput: true,
      remembers: true,
    };
    super("serf:cluster:MemberEvents", name, run, opts);
  }
}
