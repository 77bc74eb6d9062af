import * as pulumi from "@pulumi/pulumi";
import type {
  SwarmFormationInput,
  SwarmFormationResult,
} from "../../lib/cluster/swarm/convergence.ts";
import type { PlannedService } from "../../lib/cluster/swarm/plan.ts";
import { formationType } from "../../lib/naming/resourceTypes.ts";
import type { Member } from "../../lib/serf/members.ts";
import { type ScriptOutput, type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";

export interface FormationArgs {
  /** The services, and how they are checked. */
  readonly check: ScriptInput<SwarmFormationInput>;
  /** The same services as planned, from which a unit test gets its members. */
  readonly planned: readonly PlannedService[];
  /** The last step of the declared events, after which the members are listed again. Default: this is the first check. */
  readonly events?: pulumi.Resource;
}

/** Waits until the tasks of all services see each other alive. */
export class Formation extends ScriptComponent {
  /** The members, and the agent that has reported them. */
  readonly result: pulumi.Output<SwarmFormationResult>;

  constructor(name: string, args: FormationArgs, opts: pulumi.ComponentResourceOptions) {
    const { check: input, planned, events } = args;
    const resultIn = (printed: ScriptOutput) =>
      printed.apply((text) =>
        text === undefined ? plannedMembers(planned) : (JSON.parse(text) as SwarmFormationResult),
      );
    const outputs = (printed: ScriptOutput) => ({ members: resultIn(printed).members });
    const run = {
      inputs: { timeout: input.timeout },
      create: events ? "swarmFormation list" : "swarmFormation form",
      input,
      outputs,
      commandOptions: { dependsOn: events ?? [] },
    };
    super(events ? "serf:swarm:FinalFormation" : formationType, name, run, opts);
    this.result = resultIn(this.printed);
  }
}

/** The members that the services would have on a Swarm with one node. */
function plannedMembers(services: readonly PlannedService[]): SwarmFormationResult {
  const members = services.flatMap(({ name, replicas = 1, conduct: { tags } }) =>
    Array.from({ length: replicas }, (_, index): Member => ({
      name: `${name}.${index + 1}`,
      address: "",
      status: "alive",
      tags,
    })),
  );
  const { name } = members.find(({ tags }) => tags["role"] === "host")!;
  return { members, view: { kind: "container", name, engine: undefined } };
}
