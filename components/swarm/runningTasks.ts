import * as pulumi from "@pulumi/pulumi";
import type { SwarmTasksInput } from "../../lib/cluster/swarm/convergence.ts";
import { type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";

export interface RunningTasksArgs {
  /** The services, and how long to wait for them. */
  readonly tasks: ScriptInput<SwarmTasksInput>;
}

/**
 * Waits until the tasks of some services are running, but only when the services are first created. If an update of
 * these services alone were rolled back, their new tasks would form a cluster without the others.
 */
export class RunningTasks extends ScriptComponent {
  constructor(name: string, args: RunningTasksArgs, opts?: pulumi.ComponentResourceOptions) {
    const run = { create: "swarmFormation run", input: args.tasks, ignoreChanges: ["stdin"] };
    super("serf:swarm:RunningTasks", name, run, opts);
  }
}
