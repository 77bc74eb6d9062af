/** Removes what a stack has on its engines: by its state, or by its labels if that was lost. */
import { keepUnnamedData } from "../../lib/apps/dataFolders.ts";
import { awaitRunningRelease } from "../../lib/apps/releaseLock.ts";
import { preparedVariable } from "../../lib/apps/teardown.ts";
import {
  describeObjects,
  type DockerObjects,
  inheritedVolumes,
  keptNotes,
  mountedBy,
  readObjects,
  removeObjects,
  selectObjects,
  statesOf,
  statesWith,
  whose,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import { destroyVariable } from "../../lib/cluster/preflight/offline.ts";
import { chosenEngine } from "../../lib/docker/context.ts";
import { removeKeptTags } from "../../lib/docker/images/keptTags.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import { type NamedEngine, onEach } from "../../lib/docker/scope.ts";
import { backendName, isLostIn } from "../../lib/host/backend.ts";
import { UserError } from "../../lib/host/errors.ts";
import { print } from "../../lib/host/printable.ts";
import { configFile } from "../../lib/host/projectFiles.ts";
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
import { endAgent, livingAgent, type ProcessIdentity } from "../../lib/serf/process.ts";
import { abandonedAgents } from "../../lib/serf/stackAgent.ts";
import { refuseGuests } from "./destroyChecks.ts";
import { askAtTerminal } from "./stack/question.ts";
import { deploy } from "./stack/stack.ts";
import { editDeployment, keptVolumes, ownerOf, type Stack } from "./stack/state.ts";
import { readingOptions } from "./up.ts";

/**
 * Destroys what a state has, and what it made without recording it. Returns Pulumi's exit code.
 *
 * @param states as in {@link Consent}.
 */
export async function destroy(
  place: Stack,
  removesAppData = false,
  states: readonly string[] = [],
): Promise<number> {
  const { stack, env, resources } = place;
  const { engines } = place.settings;
  const owner = ownerOf(place);
  await awaitRunningRelease(owner.labels);
  await checkVolumes(place, owner);
  const found = await ownObjects(owner, engines);
  const inUse = mountedBy(found.containers);
  const ofOthers = found.volumes.filter(
    ({ name, labels }) =>
      !owns(owner, { id: name, labels }) &&
      !owner.recorded.has(name) &&
      !inUse.has(name) &&
      !mayRemove(statesOf([{ labels }])[0]!, env, states),
  );
  const isKeptByChoice = keptVolumes(place, removesAppData);
  const isKept = (name: string) =>
    isKeptByChoice(name) || ofOthers.some((one) => one.name === name);
  await refuseGuests(stack, owner.labels, withoutVolumes(found, isKept));
  print(`Destroying stack ${stack} on ${chosenEngine()?.host ?? "the local engine"}.`);
  // The program removes what is not recorded, since it runs under the backend's lock.
  const services = found.swarm.filter(({ kind }) => kind === "service");
  const things = [...found.containers, ...found.networks, ...services];
  const isProgramRun = things.some(({ id }) => !owner.recorded.has(id));
  const variables = {
    ...env,
    [preparedVariable]: "yes",
    ...(isProgramRun && { [destroyVariable]: "yes" }),
  };
  await keepAppData(owner.labels, engines, isKept);
  // What Pulumi takes for removed is looked for on the engine afterwards.
  const flags = await readingOptions(resources);
  if (isProgramRun) flags.push("--run-program");
  const code = await deploy("destroy", stack, variables, ...flags);
  if (code !== 0) return code;
  // The state has nothing any more, and a later one has another identity: nobody can be using this.
  const left = await ownObjects(owner, engines);
  await removeObjects(owner.labels, withoutVolumes(left, isKept));
  tellKept(left, isKeptByChoice);
  const spared = ofOthers.filter(({ name }) => !isKeptByChoice(name));
  for (const state of statesOf(spared)) {
    const names = spared.filter(({ labels }) => labels[stateLabel] === state.identity);
    print(
      `Not removed, since they belong to ${whose(stack, state)}: ${names.map(({ name }) => name).join(", ")}. ` +
        `\`npm stop -- --stack ${stack} --yes --volumes --state ${state.identity ?? unidentified}\` deletes them.`,
    );
  }
  return 0;
}

function tellKept({ volumes }: DockerObjects, isKept: (volume: string) => boolean): void {
  for (const note of keptNotes(volumes.filter(({ name }) => isKept(name)))) print(note);
}

/** Copies the data of apps that the engine would delete with their containers, if it is to outlive the stack. */
async function keepAppData(
  labels: Labels,
  engines: readonly NamedEngine[],
  isKept: (volume: string) => boolean,
): Promise<void> {
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  // All volumes of apps are kept, or none, so any name of one will do.
  if (isKept(`${prefix}-app-1-data`)) await onEach(engines, () => keepUnnamedData(labels));
}

/** Makes sure that Pulumi removes the right volumes: it goes by what the state says, and knows them by name only. */
async function checkVolumes(place: Stack, owner: Owner): Promise<void> {
  const { stack, settings } = place;
  const isKept = keptVolumes(place);
  const removed = place.resources
    .filter(({ type, retainOnDelete = false }) => type === volumeType && !retainOnDelete)
    .map(({ id = "" }) => id);
  const { foreign } = await readInventories(settings.engines, owner);
  const taken = removed.filter((name) => foreign.volumes.includes(name) && !isKept(name));
  if (taken.length > 0) {
    throw new UserError(
      `The engine has ${taken.map((name) => `a volume named ${name}`).join(" and ")} that does not belong to stack ` +
        `${stack}. Nothing was removed, since Pulumi would remove that volume as well. Remove it yourself, ` +
        `\`docker volume rm ${taken.join(" ")}\`, or keep the data, ` +
        `\`npm run pulumi -- config set --stack ${stack} retainData true\`; then run this command again.`,
    );
  }
  // The state does not know that these are kept: it was brought up by a version that removed the volumes of apps, or
  // `retainData` was set after the last `up`.
  const kept = removed.filter(isKept);
  if (kept.length === 0) return;
  const isOfKept = ({ type, id = "" }: RecordedResource) =>
    type === volumeType && kept.includes(id);
  await editDeployment(place, ({ resources = [] }) => ({
    resources: resources.map((one) => (isOfKept(one) ? { ...one, retainOnDelete: true } : one)),
  }));
}

/** What a state has on the engines, with the volumes of apps that it has from earlier ones. */
async function ownObjects(owner: Owner, engines: readonly NamedEngine[]): Promise<DockerObjects> {
  const { [projectLabel]: project, [stackLabel]: stack } = owner.labels;
  const all = await readObjects(labelsOf(project, stack), engines);
  const own = selectObjects(all, (found) => owns(owner, found));
  return { ...own, volumes: [...own.volumes, ...inheritedVolumes(all, owner.labels)] };
}

// Removes what a state that is not here any more has left, once it is clear that nobody else has it.

/** What the user has said in advance. */
interface Consent {
  readonly removesAppData?: boolean | undefined;
  /** Whether what this backend's state has left may be removed without a question. */
  readonly yes: boolean;
  /** The identities of other states, or `none`, of which the same holds. */
  readonly states: readonly string[];
}

/** The name, for users, of the state of what was created before there were identities. */
const unidentified = "none";

/** Whether the user has named a state, or it is this backend's own: one that the backend no longer has is lost, and nobody uses it. */
function mayRemove(
  { backend, identity = unidentified }: ReturnType<typeof statesOf>[number],
  env: NodeJS.ProcessEnv,
  named: readonly string[],
): boolean {
  return named.includes(identity) || (backend !== undefined && isLostIn(backendName(env), backend));
}

/**
 * Lists what carries the stack's labels, and removes it after a question.
 *
 * @param place a stack of which this backend has no state, or one that cannot be read.
 * @returns the labels of the states whose things it has removed; undefined if the user declines.
 */
export async function removeLost(
  place: Stack,
  { removesAppData, yes, states: given }: Consent,
): Promise<readonly Labels[] | undefined> {
  const { stack, settings, env, fault } = place;
  const labels = labelsOf(project, stack);
  const all = await readObjects(labels, settings.engines);
  const isKept = keptVolumes(place, removesAppData);
  const things = withoutVolumes(all, isKept);
  const states = statesWith(things);
  const agents = ownAgents(stack);
  if (states.length + agents.length === 0 && fault === undefined) {
    print(`Stack ${stack} does not exist here; there is nothing to remove.`);
    tellKept(all, isKept);
    return [];
  }
  const situation = [
    fault ?? `Stack ${stack} is not in the state.`,
    ...states.flatMap((state) => [
      `The engine has ${whose(stack, state)} (state ${state.identity ?? unidentified}):`,
      ...describeObjects(
        selectObjects(things, (one) => one.labels[stateLabel] === state.identity),
      ).map((line) => `  - ${line}`),
    ]),
    ...agents.map(({ pid }) => `The host's agent runs as process ${pid}.`),
  ].join("\n");
  if (settings.wants("protect")) {
    print(situation);
    throw new UserError(
      `Stack ${stack} is protected, and nothing was removed. To remove it, set serf:protect to false in ` +
        `${configFile(stack)}, then run this command again.`,
    );
  }
  const unclear = states.filter((state) => !mayRemove(state, env, given));
  const command = `npm stop -- --stack ${stack} --yes${removesAppData ? " --volumes" : ""}`;
  const otherwise = `Nothing was removed. \`${command}\` removes all of it.`;
  const isMeant = await (unclear.length === 0
    ? askAtTerminal(situation, "Remove all of it?", otherwise, { isSure: yes })
    : askAtTerminal(
        situation,
        "Another clone or backend may have the state, and somebody may be using this. Remove all of it?",
        "Nothing was removed, since another clone or backend may have the state. If it is lost, " +
          `\`${command} ${unclear.map(({ identity = unidentified }) => `--state ${identity}`).join(" ")}\` removes all of it.`,
        { word: unclear[0]!.owner ?? stack },
      ));
  if (!isMeant) return undefined;
  await refuseGuests(stack, labels, things);
  const removed = states.map(({ identity }) => labelsOf(project, stack, identity));
  for (const one of removed) await keepAppData(one, settings.engines, isKept);
  await removeObjects(labels, things);
  for (const one of removed) await onEach(settings.engines, () => removeKeptTags(one));
  for (const agent of agents) await endAgent(agent);
  tellKept(await readObjects(labels, settings.engines), isKept);
  return removed;
}

/** The host's agents that this clone has started. */
function ownAgents(stack: string): ProcessIdentity[] {
  const names = namesOf(project, stack);
  const abandoned = abandonedAgents(names).filter(({ isOfThisClone }) => isOfThisClone);
  return [livingAgent(names.hostAgentDir) ?? [], abandoned].flat();
}
