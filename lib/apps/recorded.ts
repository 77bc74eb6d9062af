/** What apps had after the last `up`, as the state describes it. */
import { isDeepStrictEqual } from "node:util";
import { commandInputs } from "../cluster/state/recorded.ts";
import type { CurrentImage } from "../docker/images/currentImage.ts";
import {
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
  nameIn,
  type Outputs,
  type RecordedResource,
  serviceType,
  volumeType,
} from "../naming/resourceTypes.ts";
import type { ReleaseInput } from "./releaseInput.ts";
import { readRecord } from "./releaseRecord.ts";
import type { ServiceTraffic } from "./serviceTraffic.ts";

export const releaseName = "release";

const serviceStart = new RegExp(`${appServiceType}\\$${commandType}::.*-start$`);

export interface RecordedVolume {
  /** On the engine. */
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
}

export type RecordedApps = ReturnType<typeof recordedApps>;

export function recordedApps(resources: readonly RecordedResource[]) {
  /** What is in the component of an app, whose type is a part of the URN. */
  const ofApps = <T>(wanted: string, read: (outputs: Outputs) => T) =>
    new Map(
      resources
        .filter(
          ({ urn, type }) =>
            type === wanted && [appType, appServiceType].some((one) => urn.includes(`${one}$`)),
        )
        .map(({ urn, outputs = {} }) => [nameIn(urn), read(outputs)]),
    );
  const containers = resources.flatMap(({ type, outputs = {} }) =>
    type === containerType ? [recordedInstance(outputs)] : [],
  );
  const byLabel = (label: string, some: readonly RecordedInstance[]) =>
    new Map(
      some.filter(({ labels }) => labels.has(label)).map((one) => [one.labels.get(label)!, one]),
    );
  const ofRelease = containers.filter(({ labels }) => labels.get(roleLabel) === releaseRole);
  const release =
    resources.find(({ urn, type }) => type === commandType && nameIn(urn) === releaseName)
      ?.outputs ?? {};
  return {
    /** The apps' containers, by the member beside which they run. */
    apps: byLabel(memberLabel, containers),
    /** The containers of the command `release`, by the groups of their apps. */
    releases: byLabel(groupLabel, ofRelease),
    /** The arguments of those that are services of a Swarm, by the names of their resources. */
    appArguments: ofApps(serviceType, ({ taskSpec }) => {
      const task = taskSpec as { readonly containerSpec?: { readonly args?: readonly string[] } };
      return task.containerSpec?.args ?? [];
    }),
    /** The images of apps that were pulled, by the names of their resources. */
    appImages: ofApps(imageType, recordedImage),
    /** The volumes of instances, which may have been taken out since, by the names of their resources. */
    appVolumes: ofApps(volumeType, ({ name, labels }): RecordedVolume => ({
      name: String(name),
      labels: labelsIn(labels),
    })),
    /** That of the last release that Pulumi has seen succeed. */
    releaseRecord: readRecord(release["stdout"]),
    /** The IDs of the containers that the last successful release had, by member. */
    releasedContainers: releasedContainers(release["stdin"]),
    /** The Swarm services of the apps, as the last `up` declared them. */
    appServices: (commandInputs(resources, serviceStart) as ServiceTraffic[]).flatMap(
      ({ services }) => services,
    ),
  };
}

/** @param input that of the release. It may be a secret, which commands that read the state cannot decrypt. */
function releasedContainers(input: unknown): ReadonlyMap<string, string> {
  const { apps = [] } = (
    typeof input === "string" ? JSON.parse(input) : {}
  ) as Partial<ReleaseInput>;
  const instances = apps.flatMap(({ instances }) => instances);
  return new Map(instances.map(({ member, container }) => [member, container]));
}

export type RecordedInstance = ReturnType<typeof recordedInstance>;

export function recordedInstance(outputs: Readonly<Record<string, unknown>>) {
  const labels = labelsIn(outputs["labels"]);
  // Commands read the state without its passphrase: what is secret is one text for them.
  const list = (name: string) => {
    const value = outputs[name];
    return Array.isArray(value) ? (value as readonly Record<string, unknown>[]) : [];
  };
  const texts = (name: string, key: string, value: string): ReadonlyMap<string, string> =>
    new Map(list(name).map((one) => [String(one[key]), String(one[value])]));
  return {
    container: String(outputs["id"]),
    /** The ID of its image. */
    image: String(outputs["image"]),
    generation: labels.get(generationLabel) ?? "",
    labels,
    /** Empty if it is the image's own. */
    entry: (outputs["entrypoints"] ?? []) as readonly string[],
    /** The arguments of its entry point. */
    command: (outputs["command"] ?? []) as readonly string[],
    /** Its names on the cluster's network. */
    aliases: (list("networksAdvanced")[0]?.["aliases"] ?? []) as readonly string[],
    /** The texts of its secrets, by their files. */
    files: texts("uploads", "file", "content"),
    /** The names of its volumes on the engine, by their paths in the container. */
    volumes: texts("volumes", "containerPath", "volumeName"),
    /** Whether Pulumi started it, as it did before all apps of an `up` were one release. */
    isStartedByPulumi: outputs["start"] !== false,
  };
}

/** Whether a container that Pulumi started goes on: its declaration has to stay as it was then, or Pulumi would replace it. */
export function isUnchangedLegacy(
  former: RecordedInstance | undefined,
  declared: Pick<RecordedInstance, "image" | "labels" | "aliases" | "files">,
): boolean {
  return (
    former !== undefined &&
    former.isStartedByPulumi &&
    former.image === declared.image &&
    isDeepStrictEqual(former.labels, declared.labels) &&
    isDeepStrictEqual(former.files, declared.files) &&
    isDeepStrictEqual(former.aliases.toSorted(), declared.aliases.toSorted())
  );
}

export type RecordedImage = ReturnType<typeof recordedImage>;

/** The image of an app that was pulled. */
export function recordedImage(outputs: Readonly<Record<string, unknown>>) {
  const { name, repoDigest = "", imageId, pullTriggers } = outputs;
  return {
    name: String(name),
    /** In its registry; undefined if only the engine has it. */
    digest: String(repoDigest).split("@")[1],
    id: String(imageId),
    /** What made Pulumi look for the image again. */
    triggers: (pullTriggers ?? []) as readonly string[],
  };
}

/**
 * What makes Pulumi look for the image of an app again: that its tag names another one.
 *
 * @param current see {@link currentImage}; undefined if it is not known.
 */
export function pullTriggers(
  former: RecordedImage | undefined,
  current: CurrentImage | undefined,
): readonly string[] {
  if (former === undefined) return [];
  const isSame = current === undefined || [former.digest, former.id].includes(current.id);
  if (isSame) return former.triggers;
  const triggers = [current.id, ...(current.isPulled ? [pulledMark] : [])];
  // After a saved plan the triggers may name an image that the tag had left by then, and to which it has returned.
  return isDeepStrictEqual(triggers, former.triggers) ? [...triggers, "again"] : triggers;
}

/** Among the triggers of an image that the cluster has pulled when its tag had moved. */
export const pulledMark = "pulled";
