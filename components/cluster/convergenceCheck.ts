import * as pulumi from "@pulumi/pulumi";
import type {
  ConvergenceInput,
  StoredConvergenceInput,
} from "../../lib/cluster/membership/convergence.ts";
import { asListed } from "../../lib/cluster/membership/own.ts";
import { type Presence, readPresence } from "../../lib/cluster/membership/presence.ts";
import { storedView } from "../../lib/cluster/membership/views.ts";
import { storedEngines } from "../../lib/docker/storedEngines.ts";
import { convergenceType } from "../../lib/naming/resourceTypes.ts";
import type { Member } from "../../lib/serf/members.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import { isPartialRun, isUnitTest } from "../runtime/runMode.ts";
import { ScriptComponent, type ScriptInput, toJson } from "../runtime/runScript.ts";

interface CheckArgs extends ConvergenceInput {
  /** The check's name in the rollout. */
  readonly task: string;
  readonly dependsOn: readonly pulumi.Resource[];
  /** The IDs and generations of what is checked. A change makes Pulumi run the check again. */
  readonly revisions: pulumi.Input<readonly string[]>;
}

/** A command that waits until the expected members, and no others, see each other alive. */
export class ConvergenceCheck extends ScriptComponent {
  readonly #check: ConvergenceInput;
  readonly #input: ScriptInput<StoredConvergenceInput>;

  constructor(name: string, args: CheckArgs, { change, link }: StackPlan) {
    const { task, dependsOn, revisions, ...check } = args;
    const stored = { views: check.views.map(storedView), engines: storedEngines(check.engines) };
    const input = { ...check, ...stored, revisions };
    const slot = change.slotOf(task);
    const run = {
      inputs: { timeout: check.timeout },
      create: "converge form",
      input,
      foldsInput: true,
      // Only the command waits for the members, and not its component, so that Pulumi starts it sooner.
      commandOptions: { dependsOn: [promised(slot.ready.then(() => dependsOn))] },
    };
    super(convergenceType, name, run, link);
    slot.report(knownValue(this.printed));
    this.#check = check;
    this.#input = input;
  }

  /** The members at the end of this run. If Pulumi has left the check out, its recorded result is that of an earlier run. */
  presence(): pulumi.Output<Presence> {
    const { expected } = this.#check;
    const names = expected.map(({ name }) => name);
    // In a user's unit test nothing is checked, so the expected members count as alive.
    const assumed = () => expected.map((member) => asListed({ ...member, status: "alive" }));
    if (isUnitTest()) return this.printed.apply(() => ({ names, members: assumed() }));
    return this.command.urn.apply(async () => {
      const texts = [this.printed, this.command.stdin, toJson(this.#input)];
      const [printed, checked, wanted] = await Promise.all(texts.map(knownValue));
      const isPreview = pulumi.runtime.isDryRun();
      if (printed && checked === wanted && (isPreview || !isPartialRun()))
        return { names, members: JSON.parse(printed) as Member[] };
      return isPreview ? (pulumi.unknown as never) : await readPresence(this.#check);
    });
  }
}
