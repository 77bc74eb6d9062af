/**
 * The versions of a site: the images that its apps ran together. The release records them, so that `npm run rollback`
 * can return to the previous version and the images of older versions can be removed.
 */
import { type Engine, pingEngine } from "../docker/engine.ts";
import type { FoundContainer } from "../docker/found.ts";
import type { NamedEngine } from "../docker/host.ts";
import { addKeptTags, removeKeptTags } from "../docker/images/keptTags.ts";
import {
  type EngineImage,
  findImage,
  hasUnknownOrigin,
  normalizeImageName,
  registryDigests,
} from "../docker/images/pull.ts";
import { inspect, listImages, stackImage } from "../docker/inventory.ts";
import { requestIgnoringGone } from "../docker/requests.ts";
import { removedEngines } from "../docker/storedEngines.ts";
import {
  appLabel,
  appRole,
  groupLabel,
  roleLabel,
  specLabel,
  stackLabel,
  stateLabel,
} from "../naming/labels.ts";
import { isAppImage, namesFromLabels } from "../naming/names.ts";
import type { InstanceContainer } from "./instances.ts";
import type { ReleaseInput } from "./release/input.ts";

export interface AppImage {
  /** The image name from the settings. For a built image it contains a hash of the content. */
  readonly name: string;
  /** Identifies the image even if its tag has moved: its registry digest, or else its ID. */
  readonly reference: string;
  /** Whether the cluster has pulled it; all other images that it has not built are the user's. */
  readonly isPulled: boolean;
  /** A hash of the app's settings when the site got this version. Default: not known. */
  readonly spec?: string | undefined;
}

/** Ping timeout in milliseconds for an engine that has been removed from the settings. */
const removedEngineTimeout = 6000;

/**
 * The engines that were removed from the settings since the last release and still have its containers. An unreachable
 * engine is lost: the user has confirmed that, or the `up` would have been refused.
 */
export async function enginesToClear(
  { engines }: Pick<ReleaseInput, "engines">,
  earlier: readonly NamedEngine[] = [],
): Promise<Engine[]> {
  const removed = removedEngines(earlier, engines);
  const pings = removed.map((engine) => pingEngine(engine, removedEngineTimeout));
  const results = await Promise.allSettled(pings);
  return removed.filter((_, index) => results[index]!.status === "fulfilled");
}

/** The version history. If no release has recorded any, the running version is the only one. */
export async function earlierVersions(
  recorded: readonly Version[],
  containers: readonly FoundContainer[],
): Promise<readonly Version[]> {
  const running = containers
    .filter((container) => container.isRunning && container.labels[roleLabel] === appRole)
    .map(({ id, labels, engine }) => ({ group: labels[groupLabel]!, container: id, engine }));
  return recorded.length === 0 && running.length > 0 ? [await versionOf(running, [])] : recorded;
}

/** The images of all apps, by their groups. */
export type Version = Readonly<Record<string, AppImage>>;

/** How many previous versions keep their images. */
const keptVersions = 2;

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

/**
 * The version history after a release, newest first. A version that the site has returned to is listed once.
 *
 * @param replacesNewest whether the newest of the earlier versions was only a step towards the current one.
 */
export function lastVersions(
  current: Version,
  earlier: readonly Version[],
  replacesNewest = false,
): Version[] {
  const others = earlier.filter((version) =>
    Object.entries(version).some(
      ([group, { reference }]) => current[group]?.reference !== reference,
    ),
  );
  const isSameVersion = others[0] !== earlier[0];
  const pulled = new Set(
    earlier
      .flatMap(Object.values<AppImage>)
      .flatMap((image) => (image.isPulled ? image.reference : [])),
  );
  // After a rollback the image was already on the engine, but it still counts as pulled.
  const known = Object.entries(current).map(([group, image]) => {
    const isPulled = image.isPulled || pulled.has(image.reference);
    const spec = (isSameVersion && earlier[0]?.[group]?.spec) || image.spec;
    return [group, { ...image, isPulled, spec }];
  });
  const older = others.filter((version) => !replacesNewest || version !== earlier[0]);
  return [Object.fromEntries(known) as Version, ...older].slice(0, 1 + keptVersions);
}

interface AppInstance extends Pick<InstanceContainer, "container" | "engine"> {
  readonly group: string;
  readonly isPulled?: boolean | undefined;
}

/** The images of these containers, one of each group. */
export async function versionOf(
  instances: readonly AppInstance[],
  earlier: readonly Version[],
): Promise<Version> {
  const found = instances.map(async ({ group, container, engine, isPulled = false }) => {
    const { Image: id, Config } = await inspect(engine, container);
    const image = await findImage(engine, id);
    const known = earlier.flatMap((version) => version[group]?.reference ?? []);
    const reference = image ? referenceOf(image, known, engine.name === undefined) : id;
    const name = Config.Labels?.[appLabel] ?? id;
    return [group, { name, reference, isPulled, spec: Config.Labels?.[specLabel] }] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

/**
 * See {@link AppImage.reference}.
 *
 * @param known the references of earlier versions. An image keeps its reference when it gains or loses a digest.
 * @param isSingleEngine whether the stack has only one engine. Other engines could find the image only by digest.
 */
function referenceOf(
  image: EngineImage,
  known: readonly string[],
  isSingleEngine: boolean,
): string {
  // Some engines give a digest to an image that they have built, which no registry has.
  const mayBeLocal = hasUnknownOrigin(image) || image.Config.Labels?.[stackLabel] !== undefined;
  const digests = isSingleEngine && mayBeLocal ? [] : registryDigests(image);
  const isOwn = (reference: string) =>
    digests.includes(reference) || reference.split("@").at(-1) === image.Id;
  return known.find(isOwn) ?? digests[0] ?? image.Id;
}

type ImageOwner = Pick<ReleaseInput, "labels" | "engines" | "others">;

/**
 * Removes the images that this state has built or pulled for versions that are no longer kept. An image stays if any
 * container uses it, or if it has another tag, which makes it the user's.
 */
export async function removeOldImages(
  input: ImageOwner,
  kept: readonly Version[],
  earlier: readonly Version[],
): Promise<void> {
  const [builder, ...others] = input.engines;
  const builtForOthers = await builtImagesUsedOn(others, builder, input);
  await removeOldImagesOn(builder, input, kept, earlier, builtForOthers);
  if (others.length === 0) return;
  // The other engines pull by digest, so only the first has the name of an image whose containers are still to come.
  const built = (await listImages(builder, input.labels))
    .filter((image) => stackImage(image, input.labels)?.names.length)
    .map(({ id }) => id);
  await Promise.all(others.map((engine) => removeOldImagesOn(engine, input, kept, earlier, built)));
}

/** Each `up` expects an image on the engine that has built it, wherever its containers run. */
async function builtImagesUsedOn(
  engines: readonly Engine[],
  builder: Engine,
  { labels }: ImageOwner,
): Promise<string[]> {
  if (engines.length === 0) return [];
  const used = (await Promise.all(engines.map(usedImageIds))).flat();
  return (await listImages(builder, labels)).map(({ id }) => id).filter((id) => used.includes(id));
}

async function usedImageIds(engine: Engine): Promise<string[]> {
  const containers = await engine.client.request({ method: "GET", path: "/containers/json?all=1" });
  return (containers as readonly { readonly ImageID: string }[]).map(({ ImageID }) => ImageID);
}

async function removeOldImagesOn(
  engine: Engine,
  { labels, others = [] }: ImageOwner,
  kept: readonly Version[],
  earlier: readonly Version[],
  sparedIds: readonly string[] = [],
): Promise<void> {
  const { prefix } = namesFromLabels(labels);
  const imagesOf = (versions: readonly Version[]) => versions.flatMap(Object.values<AppImage>);
  // Containerd's image store forgets an image's repository when its tag moves on. The digest is the ID there.
  const findByReference = async ({ reference }: AppImage) =>
    (await findImage(engine, reference)) ?? (await findImage(engine, reference.split("@").at(-1)!));
  const findAll = async (images: readonly AppImage[]) =>
    (await Promise.all(images.map(findByReference))).filter((image) => image !== undefined);
  const known = new Set(imagesOf(earlier).map(({ name }) => normalizeImageName(name)));
  // The images of jobs and of the scheduler belong to no version.
  const used = await usedImageIds(engine);
  const declared = await Promise.all(others.map(({ image }) => findImage(engine, image)));
  const wanted = [...(await findAll(imagesOf(kept))), ...declared];
  const needed = new Set([...wanted.flatMap((image) => image?.Id ?? []), ...used, ...sparedIds]);
  const local = imagesOf(kept).flatMap(({ reference }) =>
    reference.includes("@") ? [] : reference,
  );
  await addKeptTags(engine, labels, local);
  await removeKeptTags(engine, labels, [...needed]);
  const pulled = (await findAll(imagesOf(earlier).filter(({ isPulled }) => isPulled)))
    .filter(
      ({ Id, RepoTags }) => !needed.has(Id) && (RepoTags ?? []).every((tag) => known.has(tag)),
    )
    .map(({ Id }) => Id);
  const built = (await listImages(engine, labels)).flatMap((found) => {
    const isOwn = found.labels[stateLabel] === labels[stateLabel];
    const { id, names } = stackImage(found, labels) ?? {};
    if (!isOwn || id === undefined || names === undefined || needed.has(id)) return [];
    if (!names.every((name) => isAppImage(prefix, name))) return [];
    return names.length > 0 ? names : [id];
  });
  for (const image of new Set([...built, ...pulled])) {
    await requestIgnoringGone(engine, { method: "DELETE", path: `/images/${image}` });
  }
}
