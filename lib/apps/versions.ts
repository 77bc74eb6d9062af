/**
 * The versions of a site: which images its apps had together. The release writes them down, so that `npm run rollback` can go
 * back to the former one, and so that the images of older ones are removed.
 */
import { engine, pingEngine } from "../docker/api.ts";
import type { FoundContainer } from "../docker/found.ts";
import { addKeptTags, removeKeptTags } from "../docker/images/keptTags.ts";
import {
  type EngineImage,
  findImage,
  hasUnknownOrigin,
  nameOnEngine,
  registryDigests,
} from "../docker/images/pull.ts";
import { inspect, listImages, stackImage } from "../docker/inventory.ts";
import { requestIgnoringGone } from "../docker/requests.ts";
import { type NamedEngine, onEach, onEngine, removedFrom } from "../docker/scope.ts";
import {
  appLabel,
  appRole,
  groupLabel,
  type Labels,
  projectLabel,
  roleLabel,
  specLabel,
  stackLabel,
  stateLabel,
} from "../naming/labels.ts";
import { isAppImage, namesOf } from "../naming/names.ts";
import type { InstanceContainer } from "./instances.ts";
import type { ReleaseInput } from "./releaseInput.ts";

export interface AppImage {
  /** The one that the settings named. Of a built image it has a hash of the content. */
  readonly name: string;
  /** By what an engine finds it, whatever the name means by now: its digest in a registry, or else its ID. */
  readonly reference: string;
  /** Whether the cluster has pulled it; all other images that it has not built are the user's. */
  readonly isPulled: boolean;
  /** A hash of the app's settings when the site got this version. Default: not known. */
  readonly spec?: string | undefined;
}

/** Milliseconds for an engine that has been taken out to answer. */
const removedEngineTimeout = 6000;

/**
 * The engines that have been taken out since the last release, and still have its containers. One that does not answer is lost:
 * its user has said so, or the `up` would have been refused.
 */
export async function removedEngines(
  { engines }: Pick<ReleaseInput, "engines">,
  earlier: readonly NamedEngine[] = [],
): Promise<readonly NamedEngine[]> {
  // Without the setting `engines` nothing tells which of the earlier ones is the only one now.
  const former = engines.length === 0 ? [] : removedFrom(earlier, engines);
  const pings = former.map((one) => onEngine(one, () => pingEngine(removedEngineTimeout)));
  const answers = await Promise.allSettled(pings);
  return former.filter((_, index) => answers[index]!.status === "fulfilled");
}

/** The versions until now. A stack whose releases have recorded none has the one that runs. */
export async function earlierVersions(
  recorded: readonly Version[],
  containers: readonly FoundContainer[],
): Promise<readonly Version[]> {
  const running = containers
    .filter((one) => one.isRunning && one.labels[roleLabel] === appRole)
    .map(({ id, labels, engine }) => ({ group: labels[groupLabel]!, container: id, engine }));
  return recorded.length === 0 && running.length > 0 ? [await versionOf(running, [])] : recorded;
}

/** The images that the declared containers of apps have. */
export function declaredVersion(
  apps: ReleaseInput["apps"],
  earlier: readonly Version[],
): Promise<Version> {
  return versionOf(
    apps.map(({ group, isPulled, instances: [first] }) => ({ ...first!, group, isPulled })),
    earlier,
  );
}

/** The images of all apps, by their groups. */
export type Version = Readonly<Record<string, AppImage>>;

/** How many former versions keep their images. */
const keptVersions = 2;

/** Set for an `up` that rolls back to the previous version. */
export const rollbackVariable = "SERF_ROLLBACK";

/** The images that a rollback gives to the apps; undefined if none has had another one. An app that is new keeps its own. */
export function previousVersion([now = {}, ...earlier]: readonly Version[]): Version | undefined {
  const former = earlier.find((one) =>
    Object.entries(now).some(
      ([group, { reference }]) => (one[group]?.reference ?? reference) !== reference,
    ),
  );
  return former && { ...now, ...former };
}

/** The groups that run with other settings than when the site got this version. */
export function reconfiguredGroups(
  version: Version,
  containers: readonly FoundContainer[],
): string[] {
  const running = containers.filter(
    ({ isRunning, labels }) => isRunning && labels[roleLabel] === appRole,
  );
  const specs = new Set(running.map(({ labels }) => labels[specLabel]));
  const runs = (group: string) => running.some(({ labels }) => labels[groupLabel] === group);
  return Object.entries(version).flatMap(([group, { spec }]) =>
    spec !== undefined && runs(group) && !specs.has(spec) ? group : [],
  );
}

/** The last versions after a release, the newest first. One to which the site has gone back is listed once. */
export function lastVersions(now: Version, earlier: readonly Version[]): Version[] {
  const others = earlier.filter((one) =>
    Object.entries(one).some(([group, { reference }]) => now[group]?.reference !== reference),
  );
  const isSameVersion = others[0] !== earlier[0];
  const pulled = new Set(
    earlier.flatMap(Object.values<AppImage>).flatMap((one) => (one.isPulled ? one.reference : [])),
  );
  // The engine had it already when the site went back to it.
  const known = Object.entries(now).map(([group, one]) => {
    const isPulled = one.isPulled || pulled.has(one.reference);
    const spec = (isSameVersion && earlier[0]?.[group]?.spec) || one.spec;
    return [group, { ...one, isPulled, spec }];
  });
  return [Object.fromEntries(known) as Version, ...others].slice(0, 1 + keptVersions);
}

interface Place extends Pick<InstanceContainer, "container" | "engine"> {
  readonly group: string;
  readonly isPulled?: boolean | undefined;
}

async function versionOf(places: readonly Place[], earlier: readonly Version[]): Promise<Version> {
  const found = places.map(({ group, container, engine, isPulled = false }) =>
    onEngine(engine, async () => {
      const { Image: id, Config } = await inspect(container);
      const image = await findImage(id);
      const known = earlier.flatMap((version) => version[group]?.reference ?? []);
      const reference = image ? referenceOf(image, known, engine === undefined) : id;
      const name = Config.Labels?.[appLabel] ?? id;
      return [group, { name, reference, isPulled, spec: Config.Labels?.[specLabel] }] as const;
    }),
  );
  return Object.fromEntries(await Promise.all(found));
}

/**
 * See {@link AppImage.reference}.
 *
 * @param known the references of earlier versions. An image keeps its own when it gains or loses a digest.
 * @param isAlone whether the stack has no other engine, which could only find the image by a digest.
 */
function referenceOf(image: EngineImage, known: readonly string[], isAlone: boolean): string {
  // Some engines give a digest to an image that they have built, which no registry has.
  const mayBeLocal = hasUnknownOrigin(image) || image.Config.Labels?.[stackLabel] !== undefined;
  const digests = isAlone && mayBeLocal ? [] : registryDigests(image);
  const isOwn = (reference: string) =>
    digests.includes(reference) || reference.split("@").at(-1) === image.Id;
  return known.find(isOwn) ?? digests[0] ?? image.Id;
}

/**
 * Removes the images of versions that are not kept: those that this state has built, and those that it has pulled. An image that
 * any container has stays, and so does one with another name, which is its user's.
 */
export async function removeOldImages(
  labels: Labels,
  engines: readonly NamedEngine[],
  kept: readonly Version[],
  earlier: readonly Version[],
): Promise<void> {
  const { prefix } = namesOf(labels[projectLabel], labels[stackLabel]);
  const imagesOf = (versions: readonly Version[]) => versions.flatMap(Object.values<AppImage>);
  // Containerd's image store forgets an image's repository when its tag moves on. The digest is the ID there.
  const look = async ({ reference }: AppImage) =>
    (await findImage(reference)) ?? (await findImage(reference.split("@").at(-1)!));
  const find = async (images: readonly AppImage[]) =>
    (await Promise.all(images.map(look))).filter((one) => one !== undefined);
  const known = new Set(imagesOf(earlier).map(({ name }) => nameOnEngine(name)));
  await onEach(engines, async () => {
    // Those of jobs and of the clock are in no version.
    const containers = await engine({ method: "GET", path: "/containers/json?all=1" });
    const used = (containers as readonly { readonly ImageID: string }[]).map((one) => one.ImageID);
    const needed = new Set([...(await find(imagesOf(kept))).map(({ Id }) => Id), ...used]);
    const local = imagesOf(kept).flatMap(({ reference }) =>
      reference.includes("@") ? [] : reference,
    );
    await addKeptTags(labels, local);
    await removeKeptTags(labels, [...needed]);
    const pulled = (await find(imagesOf(earlier).filter(({ isPulled }) => isPulled)))
      .filter(
        ({ Id, RepoTags }) => !needed.has(Id) && (RepoTags ?? []).every((one) => known.has(one)),
      )
      .map(({ Id }) => Id);
    const built = (await listImages(labels)).flatMap((found) => {
      const isOwn = found.labels[stateLabel] === labels[stateLabel];
      const { id, names } = stackImage(found, labels) ?? {};
      if (!isOwn || id === undefined || names === undefined || needed.has(id)) return [];
      if (!names.every((name) => isAppImage(prefix, name))) return [];
      return names.length > 0 ? names : [id];
    });
    for (const image of new Set([...built, ...pulled])) {
      await requestIgnoringGone({ method: "DELETE", path: `/images/${image}` });
    }
  });
}
