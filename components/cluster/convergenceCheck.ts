/**
 * The convergence check runs in the program, which connects to the members while they start: a script could begin only after
 * the last. A command without a script records the check and its dependencies, so it is repeated only after a change.
 */
import * as pulumi from "@pulumi/pulumi";
import {
  type ConvergenceInput,
  type ConvergenceRecord,
  waitForCluster,
} from "../../lib/cluster/membership/convergence.ts";
import { asListed } from "../../lib/cluster/membership/own.ts";
import { commandInputs } from "../../lib/cluster/state/recorded.ts";
import { removedEngines, storedEngines } from "../../lib/docker/storedEngines.ts";
import { convergenceType } from "../../lib/naming/resourceTypes.ts";
import { mayBeTargeted } from "../../lib/pulumi/pulumiCommand.ts";
import type { Member } from "../../lib/serf/members.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { runError } from "../runtime/inputError.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { pulumiCommand } from "../runtime/pulumiInternals.ts";
import { isReadOnlyRun } from "../runtime/runMode.ts";
import { ScriptComponent, type ScriptOutput, toJson } from "../runtime/runScript.ts";

interface CheckArgs extends Omit<ConvergenceInput, "engines"> {
  /** The check's name in the rollout. */
  readonly task: string;
  readonly dependsOn: pulumi.Resource[];
  /** The IDs and generations of what is checked. */
  readonly revisions: pulumi.Input<readonly string[]>;
}

/** @returns the resource that completes when the check has passed, and the members as the seed saw them then. */
export function declareCheck(
  { nameOf, link, change, engines, recorded }: StackPlan,
  id: string,
  { task, dependsOn, views, ...args }: CheckArgs,
): { resource: pulumi.Resource; members: pulumi.Output<readonly Member[]> } {
  const wanted = { ...args, engines: storedEngines(engines) };
  const name = nameOf(id);
  const [record = {}] = commandInputs(recorded.resources, new RegExp(`:Command::${id}$`));
  const { members: seenBefore, ...previous } = record as Partial<ConvergenceRecord>;
  const slot = change.slotOf(task);
  const result = slot.ready.then(async (): Promise<ConvergenceRecord["members"]> => {
    const text = await knownValue(toJson(wanted));
    if (seenBefore !== undefined && text === JSON.stringify(previous)) return seenBefore;
    if (text === undefined || isReadOnlyRun() || !mayBeTargeted(pulumiCommand(), name)) return;
    // As a status, since Pulumi shows no resource at work meanwhile.
    void pulumi.log.info("Checking that the members see each other.", resource, undefined, true);
    const removed = removedEngines(recorded.engineHosts, engines);
    return await waitForCluster({ ...args, views, engines, removed }).catch((error: unknown) => {
      throw runError((error as Error).message);
    });
  });
  // The rollout reports a failure. Pulumi then gets neither the command nor what follows it.
  const passed = result.catch(() => new Promise<never>(() => undefined));
  const unchecked = pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : undefined;
  // In a user's unit test nothing is checked, so the expected members count as alive.
  const assumed = args.expected.map((member) => asListed({ ...member, status: "alive" }));
  const membersAfter = (printed: ScriptOutput) =>
    printed.apply(async () => (await passed) ?? seenBefore ?? assumed);
  const run = {
    inputs: { timeout: args.timeout },
    input: { ...wanted, members: passed.then((members) => members ?? unchecked) },
    foldsInput: true,
    commandOptions: { dependsOn },
    outputs: (printed: ScriptOutput) => ({ members: membersAfter(printed) }),
  };
  const resource = new ScriptComponent(convergenceType, name, run, link);
  slot.report(result.then(() => knownValue(resource.printed)));
  return { resource, members: membersAfter(resource.printed) };
}
