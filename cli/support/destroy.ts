/** Removes a stack's Docker objects: by its state, or by its labels if the state was lost. */
import { migrateAnonymousVolumes } from "../../lib/apps/dataFolders.ts";
import type { GroupVolume } from "../../lib/cluster/data/groupVolumes.ts";
import { awaitRunningRelease } from "../../lib/apps/releaseLock.ts";
import { preparedVariable } from "../../lib/apps/teardown.ts";
import {
  describeObjects,
  type DockerObjects,
  inheritedVolumes,
  keptVolumeNotes,
  mountedVolumeNames,
  readObjects,
  removeObjects,
  selectObjects,
  statesOf,
  statesOfObjects,
  describeOwner,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import { destroyVariable } from "../../lib/cluster/preflight/offline.ts";
import type { Engines } from "../../lib/docker/engine.ts";
import type { FoundContainer } from "../../lib/docker/found.ts";
import { removeKeptTags } from "../../lib/docker/images/keptTags.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import { ownCommand, scriptLine } from "../../lib/host/advice.ts";
import { backendName, isStateLost } from "../../lib/host/backend.ts";
import { UserError } from "../../lib/host/errors.ts";
import { print } from "../../lib/host/printable.ts";
import { stackFileOf } from "../../lib/host/projectFiles.ts";
import {
  type Labels,
  labelsOf,
  type Owner,
  owns,
  projectLabel,
  stackLabel,
  stateLabel,
} from "../../lib/naming/labels.ts";
import { namesOf, project } from "../../lib/naming/names.ts";
import { type RecordedResource, volumeType } from "../../lib/naming/resourceTypes.ts";
import { terminateAgent, readRunningAgent, type ProcessIdentity } from "../../lib/serf/process.ts";
import { abandonedAgents, findAgents, readRpcToken } from "../../lib/serf/stackAgent.ts";
import { unlabelledData } from "./data.ts";
import { refuseGuests } from "./destroyChecks.ts";
import { confirmAtTerminal } from "./stack/question.ts";
import { refuseLargeConfig } from "./stack/settings.ts";
import { deploy } from "./stack/stack.ts";
import {
  editDeployment,
  keptVolumes,
  ownerOf,
  type Stack,
  stillHasResources,
} from "./stack/state.ts";
import { refreshOptions } from "./up.ts";

/**
 * Destroys a state's resources, and the objects it created but did not record. Returns Pulumi's exit code.
 *
 * @param states as in {@link Consent}.
 */
export async function destroy(
  target: Stack,
  removesData = false,
  states: readonly string[] = [],
): Promise<number> {
  const { stack, env, resources, engine, engines } = target;
  const owner = ownerOf(target);
  await awaitRunningRelease(owner.labels);
  await checkVolumes(target, owner);
  const found = await ownObjects(owner, engines);
  const inUse = mountedVolumeNames(found.containers);
  const foreignVolumes = found.volumes.filter(
    ({ name, labels }) =>
      !owns(owner, { id: name, labels }) &&
      !owner.recorded.has(name) &&
      !inUse.has(name) &&
      !mayRemove(statesOf([{ labels }])[0]!, env, states),
  );
  const isKeptByChoice = keptVolumes(target, removesData);
  const isKept = (name: string) =>
    isKeptByChoice(name) || foreignVolumes.some((volume) => volume.name === name);
  await refuseGuests(stack, owner.labels, withoutVolumes(found, isKept));
  print(
    `Destroying stack ${stack} on ${engine.source === undefined ? "the local engine" : engine.address.host}.`,
  );
  // The program removes what is not recorded, since it runs under the backend's lock.
  const services = found.swarm.filter(({ kind }) => kind === "service");
  const objects = [...found.containers, ...found.networks, ...services];
  const mustRunProgram = objects.some(({ id }) => !owner.recorded.has(id));
  const variables = {
    ...env,
    [preparedVariable]: "yes",
    ...(mustRunProgram && { [destroyVariable]: "yes" }),
  };
  const unlabelled = await unlabelledData(target);
  await keepAppData(owner.labels, engines, isKept);
  // Objects that Pulumi wrongly considers deleted are looked up on the Docker engine afterwards.
  const flags = await refreshOptions(engine, resources);
  if (mustRunProgram) flags.push("--run-program");
  if (flags.includes("--run-program")) await refuseLargeConfig(stack, env);
  const code = await deploy("destroy", stack, variables, ...flags);
  if (code !== 0) return code;
  // Pulumi also exits with 0 if a signal that only it has received cuts the destroy short.
  if (await stillHasResources(target)) {
    throw new UserError(
      `Pulumi ended before it had removed all of stack ${stack}. Run ${ownCommand("stop", `--stack ${stack}`)} again.`,
    );
  }
  // The state is empty now, and a later state gets a new identity, so nobody can be using the leftovers.
  const leftovers = await ownObjects(owner, engines);
  await removeObjects(owner.labels, withoutVolumes(leftovers, isKept));
  printKeptVolumes(leftovers, isKeptByChoice, unlabelled);
  const spared = foreignVolumes.filter(({ name }) => !isKeptByChoice(name));
  for (const state of statesOf(spared)) {
    const names = spared.filter(({ labels }) => labels[stateLabel] === state.identity);
    print(
      `Not removed, since they belong to ${describeOwner(stack, state)}: ${names.map(({ name }) => name).join(", ")}. ` +
        `${ownCommand("stop", `--stack ${stack} --yes --volumes --state ${state.identity ?? unidentified}`)} deletes them.`,
    );
  }
  return 0;
}

function printKeptVolumes(
  { volumes }: DockerObjects,
  isKept: (volume: string) => boolean,
  unlabelled: readonly GroupVolume[],
): void {
  const spared = unlabelled.map(({ name }) => name).filter((name) => !isKept(name));
  if (spared.length > 0) {
    print(`Not removed, since they do not have the labels of the stack: ${spared.join(", ")}.`);
  }
  const kept = [...volumes.filter(({ name }) => isKept(name)), ...unlabelled];
  for (const note of keptVolumeNotes(kept)) print(note);
}

/** If app data is kept, copies the data that Docker would delete together with the containers. */
async function keepAppData(
  labels: Labels,
  engines: Engines,
  isKept: (volume: string) => boolean,
): Promise<void> {
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  // Either all data volumes are kept or none, so any such name works here.
  if (isKept(`${prefix}-app-1-data`))
    await Promise.all(engines.map((engine) => migrateAnonymousVolumes(engine, labels)));
}

/** Ensures that Pulumi removes the right volumes: Pulumi relies on the state, and identifies volumes by name only. */
async function checkVolumes(target: Stack, owner: Owner): Promise<void> {
  const { stack, engines } = target;
  const isKept = keptVolumes(target);
  const removed = target.resources
    .filter(({ type, retainOnDelete = false }) => type === volumeType && !retainOnDelete)
    .map(({ id = "" }) => id);
  const { foreign } = await readInventories(engines, owner);
  const conflicting = removed.filter((name) => foreign.volumes.includes(name) && !isKept(name));
  if (conflicting.length > 0) {
    throw new UserError(
      `The engine has ${conflicting.map((name) => `a volume named ${name}`).join(" and ")} that does not belong to stack ` +
        `${stack}. Nothing was removed, since Pulumi would remove that volume as well. Remove it yourself, ` +
        `\`docker volume rm ${conflicting.join(" ")}\`, or keep the data, ` +
        `${ownCommand("pulumi", `config set --stack ${stack} retainData true`)}; then run this command again.`,
    );
  }
  // The state does not know that these are kept: it was brought up by a version that removed the volumes of apps, or
  // `retainData` was set after the last `up`.
  const kept = removed.filter(isKept);
  if (kept.length === 0) return;
  const isKeptVolume = ({ type, id = "" }: RecordedResource) =>
    type === volumeType && kept.includes(id);
  await editDeployment(target, ({ resources = [] }) => ({
    resources: resources.map((resource) =>
      isKeptVolume(resource) ? { ...resource, retainOnDelete: true } : resource,
    ),
  }));
}

/** A state's Docker objects, including the data volumes inherited from earlier states. */
async function ownObjects(owner: Owner, engines: Engines): Promise<DockerObjects> {
  const { [projectLabel]: project, [stackLabel]: stack } = owner.labels;
  const all = await readObjects(labelsOf(project, stack), engines);
  const owned = selectObjects(all, (found) => owns(owner, found));
  return { ...owned, volumes: [...owned.volumes, ...inheritedVolumes(all, owner.labels)] };
}

// Removal of a lost state's leftovers, after confirming that nobody else has the state.

/** What the user has confirmed on the command line. */
interface Consent {
  readonly removesData?: boolean | undefined;
  /** Whether the leftovers of this backend's state may be removed without a prompt. */
  readonly yes: boolean;
  /** The identities of other states, or `none`, whose leftovers may also be removed without a prompt. */
  readonly states: readonly string[];
}

/** The backend and the identity of the state that created an object. */
interface StateOrigin {
  readonly backend?: string | undefined;
  readonly identity?: string | undefined;
}

/** The user-facing state ID of objects that were created before states had identities. */
const unidentified = "none";

/** Whether the user named the state, or the state came from this backend, which has lost it, so nobody uses it. */
function mayRemove(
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
        : `Stack ${stack} does not exist here; there is nothing to remove.`,
    );
    printKeptVolumes(all, isKept, unlabelled);
    return [];
  }
  const summary = [
    stateError ?? `Stack ${stack} is not in the state.`,
    ...states.flatMap((state) => [
      `The engine has ${describeOwner(stack, state)} (state ${state.identity ?? unidentified}):`,
      ...describeObjects(
        selectObjects(objects, (object) => object.labels[stateLabel] === state.identity),
      ).map((line) => `  - ${line}`),
    ]),
    ...agents.map(({ pid }) => `The host's agent runs as process ${pid}.`),
  ].join("\n");
  if (settings.wants("protect")) {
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

/** The host's agents that this clone has started, and the one that has the RPC token of the containers, whichever folder it ran in. */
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
