/** Removes the Docker objects of a lost state by their labels, after confirming that nobody else has the state. */
import {
  describeObjects,
  describeOwner,
  type FoundState,
  isDataVolume,
  readObjects,
  removeObjects,
  selectObjects,
  statesOfObjects,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { removeKeptTags } from "../../lib/docker/images/keptTags.ts";
import { scriptLine } from "../../lib/output/advice.ts";
import { backendName, isStateLost } from "../../lib/pulumi/backend.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print } from "../../lib/output/printable.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { type Labels, labelsOf, stateLabel } from "../../lib/naming/labels.ts";
import { namesOf, project } from "../../lib/naming/names.ts";
import { terminateAgent, readRunningAgent, type ProcessIdentity } from "../../lib/serf/process.ts";
import { abandonedAgents, findAgents, readRpcToken } from "../../lib/serf/stackAgent.ts";
import { unlabelledData } from "../stack/data.ts";
import { refuseGuests } from "./destroyChecks.ts";
import { keepAppData, printKeptVolumes } from "./keptData.ts";
import { confirmAtTerminal } from "../stack/question.ts";
import { knownStacksHint } from "../stack/selection.ts";
import { keptVolumes } from "../stack/owner.ts";
import type { Stack } from "../stack/state.ts";

/** What the user has confirmed on the command line. */
interface Consent {
  readonly removesData?: boolean | undefined;
  /** Whether the leftovers of this backend's state may be removed without a prompt. */
  readonly yes: boolean;
  /** The identities of other states, or `none`, whose leftovers may also be removed without a prompt. */
  readonly states: readonly string[];
}

/** The backend and the identity of the state that created an object. */
type StateOrigin = Partial<Pick<FoundState, "backend" | "identity">>;

/** The user-facing state ID of objects that were created before states had identities. */
export const unidentified = "none";

/** Whether the user named the state, or the state came from this backend, which has lost it, so nobody uses it. */
export function mayRemove(
  { backend, identity = unidentified }: StateOrigin,
  env: NodeJS.ProcessEnv,
  named: readonly string[],
): boolean {
  return (
    named.includes(identity) || (backend !== undefined && isStateLost(backendName(env), backend))
  );
}

/**
 * Lists the objects with the stack's labels, and removes them after confirmation.
 *
 * @param target a stack whose state is missing from this backend, or unreadable.
 * @returns the labels of the states whose objects were removed; undefined if the user declines.
 */
export async function removeLost(
  target: Stack,
  { removesData, yes, states: namedStates }: Consent,
): Promise<readonly Labels[] | undefined> {
  const { stack, settings, engines, env, stateError } = target;
  const labels = labelsOf(project, stack);
  const all = await readObjects(labels, engines);
  const isKept = keptVolumes(target, removesData);
  const objects = withoutVolumes(all, isKept);
  const states = statesOfObjects(objects);
  const agents = await hostAgentsOf(stack, objects.containers);
  const unlabelled = await unlabelledData(target);
  if (states.length + agents.length === 0 && stateError === undefined) {
    print(
      target.exists
        ? `Stack ${stack} has no resources; there is nothing to remove from the Docker engine.`
        : `Stack ${stack} does not exist here; there is nothing to remove.${await knownStacksHint(stack, target.env)}`,
    );
    printKeptVolumes(all, isKept, unlabelled);
    return [];
  }
  const others = withoutVolumes(objects, (name) => isDataVolume(labels, name));
  const hasOnlyData = statesOfObjects(others).length + agents.length === 0;
  const summary = [
    stateError ??
      `Stack ${stack} ${hasOnlyData ? "is not up, but has data" : "is not in the state"}.`,
    ...states.flatMap((state) => [
      `The engine has ${describeOwner(stack, state)} (state ${state.identity ?? unidentified}):`,
      ...describeObjects(
        selectObjects(objects, (object) => object.labels[stateLabel] === state.identity),
      ).map((line) => `  - ${line}`),
    ]),
    ...agents.map(({ pid }) => `The host agent runs as process ${pid}.`),
  ].join("\n");
  if (settings.protect) {
    print(summary);
    throw new UserError(
      `Stack ${stack} is protected, and nothing was removed. To remove it, set serf:protect to false in ` +
        `${stackFileOf(stack)}, then run this command again.`,
    );
  }
  const unconfirmed = states.filter((state) => !mayRemove(state, env, namedStates));
  const command = scriptLine("stop", `--stack ${stack} --yes${removesData ? " --volumes" : ""}`);
  const nonInteractiveError = `Nothing was removed. \`${command}\` removes all of it.`;
  const isConfirmed = await (unconfirmed.length === 0
    ? confirmAtTerminal(summary, "Remove all of it?", nonInteractiveError, { isSure: yes })
    : confirmAtTerminal(
        summary,
        "Another clone or backend may have the state, and somebody may be using this. Remove all of it?",
        "Nothing was removed, since another clone or backend may have the state. If it is lost, " +
          `\`${command} ${unconfirmed.map(({ identity = unidentified }) => `--state ${identity}`).join(" ")}\` removes all of it.`,
        { word: unconfirmed[0]!.owner ?? stack },
      ));
  if (!isConfirmed) return undefined;
  await refuseGuests(stack, labels, objects);
  const removed = states.map(({ identity }) => labelsOf(project, stack, identity));
  for (const stateLabels of removed) await keepAppData(stateLabels, engines, isKept);
  // First, because the agent needs the cluster's network to announce its leave.
  for (const agent of agents) await terminateAgent(agent);
  await removeObjects(labels, objects);
  for (const stateLabels of removed)
    await Promise.all(engines.map((engine) => removeKeptTags(engine, stateLabels)));
  print(`Removed what stack ${stack} had left.`);
  printKeptVolumes(await readObjects(labels, engines), isKept, unlabelled);
  return removed;
}

/** The host agents that this clone has started, and the one that has the RPC token of the containers, whichever folder it ran in. */
async function hostAgentsOf(
  stack: string,
  containers: readonly FoundContainer[],
): Promise<ProcessIdentity[]> {
  const names = namesOf(project, stack);
  const { host: name, hostAgentDir: dir } = names;
  const found = await findAgents({ name, dir, token: () => readRpcToken(containers) });
  const agents = [
    readRunningAgent(dir) ?? [],
    abandonedAgents(names).filter(({ isOfThisClone }) => isOfThisClone),
    found.filter(({ belonging }) => belonging === "own"),
  ].flat();
  return [...new Map(agents.map((agent) => [agent.pid, agent])).values()];
}
