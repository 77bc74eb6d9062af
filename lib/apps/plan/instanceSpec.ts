/** The spec of an instance's container, and whether the state already has that container. */
import { isDeepStrictEqual } from "node:util";
import { readUploads } from "../../cluster/files/uploads.ts";
import { hashOf } from "../../cluster/containers/description.ts";
import {
  hasSecretValues,
  secretFilesAmong,
  secretFilesOf,
  withoutSecretValues,
} from "../../cluster/containers/userContainer.ts";
import { dependenciesOf, type Dependency } from "../../cluster/containers/dependencies.ts";
import type { PlacedMember } from "../../cluster/plan/members.ts";
import { hasUnknownLabel } from "../../docker/images/savedPlan.ts";
import {
  appLabel,
  engineLabel,
  generationLabel,
  scratchLabel,
  specLabel,
} from "../../naming/labels.ts";
import { instanceResource } from "../../naming/names.ts";
import { containsUnknown, orUnknown, unknownString } from "../../naming/resourceTypes.ts";
import type { App } from "../../settings/apps/app.ts";
import { scratchFolders } from "../../settings/program/volumes.ts";
import type { RecordedInstance } from "../recorded.ts";
import { scratchIn } from "../../docker/mounts.ts";
import { hasGroupName } from "../../migrations/earlyInstances.ts";
import { keptSpec } from "../../migrations/envFileSpecs.ts";
import type { AppContext } from "./context.ts";
import type { GroupApp } from "./groupApps.ts";
import { imageRefOf } from "./images.ts";

/**
 * The provider does not notice when some container settings, such as the user, are removed. With an env file, the spec
 * ends with a number that counts the changes of its values.
 *
 * @param recorded the state's container; undefined if there is none.
 */
export function instanceSpec(
  groupApp: GroupApp,
  id: string,
  recorded: RecordedInstance | undefined,
  others: readonly Dependency[] = [],
): string {
  const { app } = groupApp;
  const hashWith = (environment: App["environment"]) =>
    settingsHash({ ...groupApp, app: { ...app, environment } }, id, recorded, others);
  if (!app.fileVariables?.length) return hashWith(app.environment);
  const recordedSpec = recorded?.labels.get(specLabel);
  const kept = keptSpec(app, hashWith, [recordedSpec]);
  if (kept !== undefined) return kept.spec;
  const [, revision] = recordedSpec?.split(".") ?? [];
  const step = hasSecretValues(recorded?.variables ?? [], app) ? 0 : 1;
  return orUnknown(`${hashWith(withoutSecretValues(app))}.${Number(revision ?? 0) + step}`);
}

function settingsHash(
  { group, app }: GroupApp,
  id: string,
  recorded: RecordedInstance | undefined,
  others: readonly Dependency[],
): string {
  const { command, environment, limits, user, init, secrets, volumes } = app;
  const { stopFirst, release, secretEnvironment, sharedVolumes } = app;
  const base = { id, command, environment, limits, user, init, secrets, volumes };
  // These count only if they are set, so that a new setting changes no hash of a running stack.
  const { entrypoint, checkCommand, hostFolders, containerOptions } = app;
  const optional = {
    release,
    secretEnvironment,
    files: readUploads(app),
    sharedVolumes,
    others,
    entrypoint,
    checkCommand,
    hostFolders,
    containerOptions,
  };
  const configured = Object.entries(optional).filter(([, value]) => Object.keys(value).length > 0);
  const hashWith = (needsProxy: boolean) => {
    const flags = { ...(stopFirst && { stopFirst }), ...(needsProxy && { needsProxy }) };
    return hashOf({ ...base, ...flags, ...Object.fromEntries(configured) });
  };
  // An instance with the group's name has to make way for a proxy before the group can have ports or aliases. Others
  // keep running when the group gets its first one, or loses its last.
  const needsProxy = app.ports.length > 0 || app.aliases.length > 0;
  const keepsSpec =
    recorded?.labels.get(specLabel)?.split(".")[0] === hashWith(!needsProxy) &&
    !hasGroupName(recorded, group);
  return hashWith(keepsSpec ? !needsProxy : needsProxy);
}

/** The groups that must accept connections before an instance starts. */
export function appDependencies(
  { agents, settings }: AppContext,
  { app }: GroupApp,
  instance: PlacedMember,
): Dependency[] {
  return dependenciesOf(instance, app.after, agents.joiners, (group) => {
    const other = settings.groups.find(({ name }) => name === group)!;
    return other.app?.network === app.network ? (other.app ?? other.workload)!.port : undefined;
  });
}

/**
 * The generation of a container that the state has. It is unknown while one of the app's settings is, and a saved plan
 * then replaces the container even if the setting turns out to be the same.
 *
 * @param observed the generation that the state and the engine call for.
 */
export function containerGeneration(
  { settings, savedPlan }: AppContext,
  app: App,
  resource: string,
  recorded: RecordedInstance | undefined,
  observed: string,
): string {
  if (recorded === undefined) return observed;
  if (containsUnknown([app, ...secretFilesOf(app, settings.secrets).values()]))
    return unknownString;
  return hasUnknownLabel(savedPlan, resource, generationLabel)
    ? String(Number(recorded.generation) + 1)
    : observed;
}

export function instanceGeneration(
  context: AppContext,
  app: App,
  { id, name }: PlacedMember,
): string {
  const recorded = context.recordedApps.apps.get(name);
  const observed = context.appState.instanceGeneration(name);
  return containerGeneration(context, app, instanceResource(id), recorded, observed);
}

/** The state's container of an instance, if it has the settings and the engine that are declared now. */
export function withSameSettings(
  context: AppContext,
  groupApp: GroupApp,
  instance: PlacedMember,
): RecordedInstance | undefined {
  const recorded = context.recordedApps.apps.get(instance.name);
  const scratch = scratchFolders(groupApp.app);
  const isSame =
    // A folder that has to last from now on needs a volume.
    scratchIn(recorded?.labels.get(scratchLabel)).every((folder) => scratch.includes(folder)) &&
    recorded?.labels.get(engineLabel) === instance.engine &&
    recorded?.labels.get(specLabel) ===
      instanceSpec(groupApp, instance.id, recorded, appDependencies(context, groupApp, instance));
  return isSame ? recorded : undefined;
}

/**
 * As {@link withSameSettings}, if nothing else replaces the container either. A tag that has moved is not known yet.
 */
export function unchangedContainer(
  context: AppContext,
  groupApp: GroupApp,
  instance: PlacedMember,
): RecordedInstance | undefined {
  const recorded = withSameSettings(context, groupApp, instance);
  if (recorded === undefined) return undefined;
  const { labels, files } = recorded;
  const isSame =
    labels.get(appLabel) === imageRefOf(context, groupApp) &&
    labels.get(generationLabel) === instanceGeneration(context, groupApp.app, instance) &&
    isDeepStrictEqual(
      secretFilesAmong(files),
      secretFilesOf(groupApp.app, context.settings.secrets),
    );
  return isSame ? recorded : undefined;
}

/**
 * Whether the instances have the group's name as their own alias. An alias
 * cannot be removed from a container, so a group gets its proxy only when its containers are replaced anyway.
 */
export function hasGroupAlias(context: AppContext, groupApp: GroupApp): boolean {
  const { group, app, instances } = groupApp;
  const { apps } = context.recordedApps;
  if (app.schedule !== undefined) return true;
  return instances
    .filter(({ name }) => hasGroupName(apps.get(name), group))
    .some((instance) => unchangedContainer(context, groupApp, instance));
}
