/** What apps had after the last `up`, as the state describes it. */
import { recordedUploads, recordedVariables } from "../cluster/containers/userContainer.ts";
import { recordedData, recordedVolumes } from "../cluster/containers/volumes.ts";
import { inputOf } from "../cluster/state/commands.ts";
import { select, type StateResource } from "../cluster/state/resources.ts";
import { type RecordedImage, recordedImage } from "../docker/images/tags.ts";
import type { Mount } from "../docker/mounts.ts";
import type { Role } from "../naming/identity.ts";
import {
  appRole,
  generationLabel,
  groupLabel,
  labelsIn,
  memberLabel,
  releaseRole,
  roleLabel,
} from "../naming/labels.ts";
import {
  appServiceType,
  appType,
  commandType,
  containerType,
  imageType,
  listIn,
  type Outputs,
  releaseType,
  serviceConfigType,
  serviceType,
} from "../naming/resourceTypes.ts";
import { type InstanceTraces, instanceTraces } from "../migrations/earlyInstances.ts";
import { httpRoutes } from "../settings/apps/routes.ts";
import type { DeclaredCheck } from "./healthAgent.ts";
import type { ReleaseInput } from "./release/input.ts";
import { readRecord, type ReleaseRecord } from "./release/record.ts";
import type { ServiceTraffic } from "./serviceTraffic.ts";
import { type PreviousRoutes } from "../settings/apps/routeChanges.ts";
import { balancerGroup } from "../settings/apps/groups.ts";
import { parseJson } from "../system/json.ts";
import { routesIn } from "./balancer/frontends.ts";

/** The name of the release of the apps that wait for these workloads. No group's name has a dot. */
export function releaseName(workloads: readonly string[]): string {
  return workloads.length === 0 ? "release" : ["release.after", ...workloads].join(".");
}

export interface RecordedApps {
  /** The apps' containers, by the member beside which they run. */
  readonly apps: ReadonlyMap<string, RecordedInstance>;
  /** The containers of the command `release`, by the groups of their apps. */
  readonly migrations: ReadonlyMap<string, RecordedInstance>;
  /** The arguments of the apps that are Swarm services, by the names of their resources. */
  readonly appArguments: ReadonlyMap<string, readonly string[]>;
  /** The built and pulled images of apps, by the names of their resources. */
  readonly appImages: ReadonlyMap<string, RecordedImage>;
  /** The record of the last release that Pulumi has seen succeed. */
  readonly releaseRecord: ReleaseRecord;
  /** The IDs of the containers that the last successful releases had, by member. */
  readonly releasedContainers: ReadonlyMap<string, string>;
  readonly routes: PreviousRoutes;
  /** The Swarm services of the apps, as the last `up` declared them. */
  readonly appServices: ServiceTraffic["services"];
  /** The inputs of the readiness waits for those services. */
  readonly serviceWaits: readonly ServiceTraffic[];
}

export function recordedApps(resources: readonly StateResource[]): RecordedApps {
  const byName = <T>(found: readonly StateResource[], read: (outputs: Outputs) => T) =>
    new Map(found.map(({ name, outputs }) => [name, read(outputs)]));
  const waits = (role: Role) =>
    select(resources, { type: commandType, role }).flatMap(
      (command) => (inputOf(command) as ServiceTraffic | undefined) ?? [],
    );
  const images = ([appType, appServiceType] as const).flatMap((role) =>
    select(resources, { type: imageType, role }),
  );
  const containers = resources.flatMap(({ type, outputs }) =>
    type === containerType ? [recordedInstance(outputs)] : [],
  );
  const byLabel = (label: string, instances: readonly RecordedInstance[]) =>
    new Map(
      instances
        .filter(({ labels }) => labels.has(label))
        .map((instance) => [instance.labels.get(label)!, instance]),
    );
  const releaseContainers = containers.filter(
    ({ labels }) => labels.get(roleLabel) === releaseRole,
  );
  const oldestFirst = select(resources, { type: commandType, role: releaseType })
    .map((command) => ({
      input: (inputOf(command) as Partial<ReleaseInput> | undefined) ?? {},
      record: readRecord(command.outputs["stdout"]),
    }))
    .sort((a, b) => (a.record.serial ?? 0) - (b.record.serial ?? 0));
  const latest = oldestFirst.at(-1);
  const released = oldestFirst
    .flatMap(({ input }) => input.apps ?? [])
    .flatMap(({ instances }) => instances);
  return {
    apps: byLabel(memberLabel, containers),
    migrations: byLabel(groupLabel, releaseContainers),
    appArguments: byName(
      select(resources, { type: serviceType, role: appRole }),
      ({ taskSpec }) => {
        const task = taskSpec as { readonly containerSpec?: { readonly args?: readonly string[] } };
        return task.containerSpec?.args ?? [];
      },
    ),
    appImages: byName(images, recordedImage),
    releaseRecord: latest?.record ?? readRecord(undefined),
    releasedContainers: new Map(released.map(({ member, container }) => [member, container])),
    routes: latest
      ? releasedRoutes(oldestFirst.map(({ input }) => input))
      : serviceRoutes(resources),
    appServices: waits("serviceStart").flatMap(({ services }) => services),
    serviceWaits: [...waits("serviceTrial"), ...waits("serviceStart")],
  };
}

/** @param releases the oldest first. Each has the routes of all apps. */
function releasedRoutes(releases: readonly Partial<ReleaseInput>[]): PreviousRoutes {
  const balanced = releases.at(-1)!.balancing?.apps;
  const apps = [...releases.flatMap(({ apps = [] }) => apps), ...(balanced ?? [])];
  return {
    groups: apps.map(({ group }) => group),
    routed: balanced && httpRoutes(balanced).map(({ app }) => app.group),
    internal: (balanced ?? []).filter(({ isInternal }) => isInternal).map(({ group }) => group),
  };
}

/** Swarm services have no release, and the state has only HAProxy's configuration. */
function serviceRoutes(resources: readonly StateResource[]): PreviousRoutes {
  const groups = select(resources, { type: serviceType, role: appRole }).flatMap(
    ({ outputs }) => labelsIn(outputs["labels"]).get(groupLabel) ?? [],
  );
  const file = select(resources, { type: serviceConfigType }).find(({ name }) =>
    name.endsWith(`${balancerGroup}-haproxy`),
  );
  if (file === undefined) return { groups, routed: undefined, internal: [] };
  const text = Buffer.from(String(file.outputs["data"]), "base64").toString();
  const { config = text } = (parseJson(text) ?? {}) as { readonly config?: string };
  const { routed, isExclusive } = routesIn(config);
  return { groups, routed, internal: isExclusive ? [] : groups };
}

export interface RecordedInstance extends InstanceTraces {
  readonly container: string;
  /** The ID of its image. */
  readonly image: string;
  readonly generation: string;
  readonly labels: ReadonlyMap<string, string>;
  /** The entrypoint; empty if it is the image's own. */
  readonly entry: readonly string[];
  /** The arguments of its entry point. */
  readonly command: readonly string[];
  /** As `NAME=value`. */
  readonly variables: readonly string[];
  /** Also one that is the image's. Default: it has none. */
  readonly healthcheck?: DeclaredCheck | undefined;
  /** Its names on the cluster's network. */
  readonly aliases: readonly string[];
  /** The values of its secrets, by file path. */
  readonly files: ReadonlyMap<string, string>;
  readonly volumes: readonly Mount[];
  /** The volumes and host folders that hold its data. An app has data if this is not empty. */
  readonly data: readonly Mount[];
}

export function recordedInstance(outputs: Readonly<Record<string, unknown>>): RecordedInstance {
  const labels = labelsIn(outputs["labels"]);
  return {
    container: String(outputs["id"]),
    image: String(outputs["image"]),
    generation: labels.get(generationLabel) ?? "",
    labels,
    entry: (outputs["entrypoints"] ?? []) as readonly string[],
    command: (outputs["command"] ?? []) as readonly string[],
    variables: recordedVariables(outputs),
    healthcheck: (outputs["healthcheck"] ?? undefined) as DeclaredCheck | undefined,
    aliases: (listIn(outputs["networksAdvanced"])[0]?.["aliases"] ?? []) as readonly string[],
    files: recordedUploads(outputs),
    volumes: [...recordedVolumes(outputs)].map(([path, name]) => ({ path, name })),
    data: recordedData(outputs),
    ...instanceTraces(outputs),
  };
}
