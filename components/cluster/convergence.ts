import * as pulumi from "@pulumi/pulumi";
import type { StoredConvergenceInput } from "../../lib/cluster/membership/convergence.ts";
import { asListed } from "../../lib/cluster/membership/own.ts";
import { convergenceType } from "../../lib/naming/resourceTypes.ts";
import type { ExpectedMember, Member } from "../../lib/serf/members.ts";
import { type ScriptOutput, type ScriptInput, ScriptComponent } from "../runtime/runScript.ts";

export interface ConvergenceArgs {
  /** The members that must be alive. */
  readonly expected: readonly ExpectedMember[];
  /** Seconds to wait. */
  readonly timeout: number;
  /** Which agents are queried, and how. */
  readonly check: ScriptInput<Omit<StoredConvergenceInput, "expected" | "timeout">>;
  /** The components with the members. Only the command waits for them, so that Pulumi starts it sooner. */
  readonly members: pulumi.Input<pulumi.Resource[]>;
}

/** Waits until the expected members, and no others, see each other alive. */
export class Convergence extends ScriptComponent {
  /** The members as the seed saw them. */
  readonly members: pulumi.Output<readonly Member[]>;

  constructor(name: string, args: ConvergenceArgs, opts: pulumi.ComponentResourceOptions) {
    const { expected, timeout } = args;
    const { revisions, leaving, ...check } = args.check;
    // Existing states have the keys in this order; another order would run the command again.
    const input: ScriptInput<StoredConvergenceInput> = {
      expected,
      ...check,
      timeout,
      revisions,
      leaving,
    };
    const outputs = (printed: ScriptOutput) => ({ members: membersIn(printed, expected) });
    const run = {
      inputs: { timeout },
      create: "converge form",
      input,
      foldsInput: true,
      commandOptions: { dependsOn: args.members },
      outputs,
    };
    super(convergenceType, name, run, opts);
    this.members = membersIn(this.printed, expected);
  }
}

/** In a unit test no command prints anything, so the expected members count as alive. */
function membersIn(
  printed: ScriptOutput,
  expected: readonly ExpectedMember[],
): pulumi.Output<readonly Member[]> {
  return printed.apply((text): readonly Member[] =>
    text === undefined
      ? expected.map((member) => asListed({ ...member, status: "alive" }))
      : (JSON.parse(text) as Member[]),
  );
}
