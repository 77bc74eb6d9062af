/** Removes a stack's Docker objects by its state. */
import { awaitRunningRelease } from "../../lib/apps/release/lock.ts";
import { preparedVariable } from "../../lib/apps/teardown.ts";
import {
  type DockerObjects,
  inheritedVolumes,
  mountedVolumeNames,
  readObjects,
  removeObjects,
  selectObjects,
  statesOf,
  describeOwner,
  withoutVolumes,
} from "../../lib/cluster/observe/leftovers.ts";
import { destroyVariable } from "../../lib/cluster/preflight/offline.ts";
import type { Engines } from "../../lib/docker/engine.ts";
import type { FoundVolume } from "../../lib/docker/found.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import { ownCommand } from "../../lib/output/advice.ts";
import { UserError } from "../../lib/system/errors.ts";
import { print } from "../../lib/output/printable.ts";
import { ofAnyState, type Owner, owns, stateLabel } from "../../lib/naming/labels.ts";
import { type RecordedResource, volumeType } from "../../lib/naming/resourceTypes.ts";
import { unlabelledData } from "../stack/data.ts";
import { refuseGuests } from "./destroyChecks.ts";
import { keepAppData, printDeletedData, printKeptVolumes } from "./keptData.ts";
import { mayRemove, unidentified } from "./lostState.ts";
import { refuseLargeConfig } from "../stack/settings.ts";
import { deploy } from "../pulumi/deploy.ts";
import { keptVolumes, ownerOf } from "../stack/owner.ts";
import {
  type ConfiguredStack,
  editDeployment,
  type Stack,
  stillHasResources,
} from "../stack/state.ts";
import { refreshOptions } from "../start/up.ts";

/**
 * Destroys a state's resources, and the objects it created but did not record. Returns Pulumi's exit code. The caller
 * holds the data lock.
 *
 * @param states the identities of other states, or `none`, whose volumes may be removed too.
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
  const foreignVolumes = foreignAmong(found, target, states);
  const isKeptByChoice = keptVolumes(target, removesData);
  const isKept = (name: string) =>
    isKeptByChoice(name) || foreignVolumes.some((volume) => volume.name === name);
  await refuseGuests(stack, owner.labels, withoutVolumes(found, isKept), owner.recorded);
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
  const unwanted = withoutVolumes(leftovers, isKept);
  await removeObjects(owner.labels, unwanted);
  printDeletedData(unwanted, owner.labels);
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

/** The inherited volumes that another backend's state has created, and that this state has never used. */
export function foreignAmong(
  found: DockerObjects,
  target: ConfiguredStack,
  states: readonly string[] = [],
): FoundVolume[] {
  const owner = ownerOf(target);
  const inUse = mountedVolumeNames(found.containers);
  return found.volumes.filter(
    ({ name, labels }) =>
      !owns(owner, { id: name, labels }) &&
      !owner.recorded.has(name) &&
      !inUse.has(name) &&
      !mayRemove(statesOf([{ labels }])[0]!, target.env, states),
  );
}

/** A state's Docker objects, including the data volumes inherited from earlier states. */
export async function ownObjects(owner: Owner, engines: Engines): Promise<DockerObjects> {
  const all = await readObjects(ofAnyState(owner.labels), engines);
  const owned = selectObjects(all, (found) => owns(owner, found));
  return { ...owned, volumes: [...owned.volumes, ...inheritedVolumes(all, owner.labels)] };
}
