/** Plans the containers of one app. */
import { secretFilesOf } from "../../cluster/containers/userContainer.ts";
import { ownMounts } from "../../cluster/containers/volumes.ts";
import { type PlannedVolume, planVolume } from "../../cluster/data/volumes.ts";
import type { Dependency } from "../../cluster/containers/dependencies.ts";
import type { PlacedMember } from "../../cluster/plan/members.ts";
import type { Mount } from "../../docker/mounts.ts";
import { groupLabel, type Labels, originLabels } from "../../naming/labels.ts";
import { instanceResource, preparationName } from "../../naming/names.ts";
import type { App } from "../../settings/apps/app.ts";
import type { InstanceFolders } from "../../cluster/data/imageFolders.ts";
import type { RecordedInstance } from "../recorded.ts";
import type { AppContext } from "./context.ts";
import type { GroupApp } from "./groupApps.ts";
import { type AppImagePlan, imageResource, planAppImage } from "./images.ts";
import { appInstanceData, borrowedMounts, sharedMounts } from "./instanceData.ts";
import {
  instanceSpec,
  appDependencies,
  containerGeneration,
  instanceGeneration,
  unchangedContainer,
  withSameSettings,
} from "./instanceSpec.ts";

export interface AppPlan {
  readonly group: string;
  readonly app: App;
  readonly image: AppImagePlan;
  /** The stack's labels. */
  readonly labels: Labels;
  /** The labels of the volumes for folders that only the image names. */
  readonly volumeLabels: Readonly<Record<string, string>>;
  /** The values of the app's secrets, by their files in the container. */
  readonly secretFiles: ReadonlyMap<string, string>;
  readonly sharedVolumes: readonly PlannedVolume[];
  /** The shared volumes of other groups that the app mounts. */
  readonly borrowedVolumes: readonly Mount[];
  readonly instances: readonly PlannedInstance[];
  /** The container of the app's `release` command; undefined if it has none. */
  readonly releaseCommand: PlannedContainer | undefined;
  /** What happens to the command that prepares new containers on an engine, by engine name. */
  readonly preparationOn: (engine: string | undefined) => PreparationMode;
}

/** A state without the command gets it only with new containers, so that its preview shows no change. */
type PreparationMode = "run" | "keep" | "omit";

export interface PlannedContainer {
  /** The name of its resource. */
  readonly resource: string;
  readonly hostname: string;
  /** The name of its engine; undefined if the stack has only one. */
  readonly engine: string | undefined;
  /** A hash of its settings. */
  readonly spec: string;
  /** A new generation recreates it. */
  readonly generation: string;
  /** The container after the last `up`; undefined if there was none. */
  readonly recorded: RecordedInstance | undefined;
  /** The groups that it waits for. */
  readonly others: readonly Dependency[];
}

export interface PlannedInstance extends PlannedContainer {
  /** The name of the member beside which it runs. */
  readonly member: string;
  /** Whether the state has a container with the same settings. */
  readonly hasSameSettings: boolean;
  /** Whether that container is kept, unless its image has another ID now. */
  readonly isUnchanged: boolean;
  readonly volumes: readonly PlannedVolume[];
  readonly data: InstanceFolders;
}

export function planApp(context: AppContext, groupApp: GroupApp): AppPlan {
  const { labels, ownership, nameOf, recordedCommands } = context;
  const { group, app } = groupApp;
  const image = planAppImage(context, groupApp);
  const instances = groupApp.instances.map((instance) => planInstance(context, groupApp, instance));
  const preparationOn = (engine: string | undefined): PreparationMode => {
    const hasNewContainers =
      (image.kind === "pulled" && image.tagOn(engine).hasMoved) ||
      instances.some((instance) => instance.engine === engine && !instance.isUnchanged);
    if (hasNewContainers) return "run";
    const command = preparationName(nameOf(imageResource(group, engine)));
    return recordedCommands.has(command) ? "keep" : "omit";
  };
  return {
    group,
    app,
    image,
    labels,
    volumeLabels: { ...labels, ...originLabels(ownership), [groupLabel]: group },
    secretFiles: secretFilesOf(app, context.settings.secrets),
    sharedVolumes: sharedMounts(context, groupApp).map((mount) => planVolume(context, mount)),
    borrowedVolumes: borrowedMounts(context, groupApp),
    instances,
    releaseCommand: app.release.length > 0 ? planReleaseCommand(context, groupApp) : undefined,
    preparationOn,
  };
}

function planInstance(
  context: AppContext,
  groupApp: GroupApp,
  instance: PlacedMember,
): PlannedInstance {
  const { id, name: member, engine } = instance;
  const others = appDependencies(context, groupApp, instance);
  const recorded = context.recordedApps.apps.get(member);
  return {
    resource: instanceResource(id),
    hostname: id,
    engine,
    spec: instanceSpec(groupApp, id, recorded, others),
    generation: instanceGeneration(context, groupApp.app, instance),
    recorded,
    others,
    member,
    hasSameSettings: withSameSettings(context, groupApp, instance) !== undefined,
    isUnchanged: unchangedContainer(context, groupApp, instance) !== undefined,
    volumes: ownMounts(context.names.prefix, id, groupApp.app).map((mount) =>
      planVolume(context, mount),
    ),
    data: appInstanceData(context, groupApp, instance),
  };
}

function planReleaseCommand(context: AppContext, groupApp: GroupApp): PlannedContainer {
  const { appState, nameOf, recordedApps } = context;
  const { group, app, instances } = groupApp;
  const recorded = recordedApps.migrations.get(group);
  const id = `${group}-release`;
  // The command runs before new instances, even if a change such as one of `after` leaves its own container as it is.
  const members = instances
    .filter((instance) => withSameSettings(context, groupApp, instance))
    .map(({ name }) => name);
  const observed = appState.releaseCommandGeneration(group, members);
  return {
    resource: nameOf(id),
    hostname: id,
    engine: instances[0]!.engine,
    spec: instanceSpec(groupApp, id, recorded),
    generation: containerGeneration(context, app, nameOf(id), recorded, observed),
    recorded,
    others: [],
  };
}
