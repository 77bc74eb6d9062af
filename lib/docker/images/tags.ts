/** Decides which image the tag of an app or a workload stands for in one run of the program. A tag can move at any time. */
import { isDeepStrictEqual } from "node:util";
import { unknownString } from "../../naming/resourceTypes.ts";
import { setAdvice } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { ignoreEngineError } from "../api.ts";
import type { Engine } from "../engine.ts";
import { type CurrentImage, currentImage, isSameImage } from "./currentImage.ts";
import type { RegistryLogin } from "./logins.ts";
import {
  findImage,
  type ImagePullInput,
  normalizeImageName,
  pullImage,
  repositoryOf,
} from "./pull.ts";
import { queryRegistry } from "./registry.ts";
import { warnOrRefuse } from "./registryFailure.ts";

export interface TagLookup extends ImagePullInput {
  /** The image after the last `up`. */
  readonly recorded: RecordedImage;
  /** Default: the docker client's. */
  readonly login: RegistryLogin | undefined;
  /** Whether a tag that has moved since the last `up` is a new version. */
  readonly followsTag: boolean;
  /** The triggers that a saved plan prescribes; undefined without one. */
  readonly planned: readonly string[] | undefined;
  /** False in a preview, which only asks the registry. */
  readonly mayPull: boolean;
}

export interface ResolvedTag {
  /** The `pullTriggers` of the image's resource. */
  readonly triggers: readonly string[];
  /** The image of a saved plan or of a group with data, which the tag may have left. Default: the one that the resource finds. */
  readonly selected?: { readonly id: string; readonly repoDigest?: string };
  /** Why this may not be the tag's newest image. Default: it is. */
  readonly warning?: string;
}

/** @throws UserError if the registry refuses to resolve the tag, or the image of a saved plan is gone. */
export async function resolveTag(engine: Engine, lookup: TagLookup): Promise<ResolvedTag> {
  const { image, recorded, login, followsTag, planned, mayPull } = lookup;
  const unchanged = { triggers: recorded.triggers };
  if (image === unknownString) return unchanged;
  // Somebody may have removed the image since, and Pulumi would keep using its ID.
  if (mayPull && (await findImage(engine, recorded.id)) === undefined)
    await pullImage(engine, lookup, login);
  if (isImmutable(image) || !followsTag) return unchanged;
  if (planned === undefined) {
    const current = await currentImage(engine, image, mayPull, login);
    const warning = current?.failure && warnOrRefuse(lookup, current.failure);
    const isSame = await isSameImage(engine, current?.onEngine, recorded.id);
    const triggers = isSame ? recorded.triggers : pullTriggers(recorded, current);
    return { triggers, ...(warning !== undefined && { warning }) };
  }
  return mayPull ? await pullAsPlanned(engine, lookup, planned) : { triggers: planned };
}

/** Whether a name has a digest or is an ID. */
export function isImmutable(image: string): boolean {
  return /@|^sha256:/.test(image);
}

/**
 * The image ID for new containers: the deployed ID, if it is the same image. A refresh or a saved plan can give the
 * image's resource the ID of another index.
 *
 * @param deployed undefined if there is no container yet.
 */
export async function stableId(
  engine: Engine,
  id: string,
  deployed: string | undefined,
): Promise<string> {
  if (deployed === undefined || deployed === id) return id;
  return (await isSameImage(engine, await findImage(engine, id).catch(ignoreEngineError), deployed))
    ? deployed
    : id;
}

async function pullAsPlanned(
  engine: Engine,
  lookup: TagLookup,
  triggers: readonly string[],
): Promise<ResolvedTag> {
  const { image, recorded, login } = lookup;
  // New triggers begin with the digest, or the ID, that the tag had when the plan was saved.
  const digest = isDeepStrictEqual(triggers, recorded.triggers) ? undefined : triggers[0];
  if (digest === undefined && image === recorded.name) {
    // Without a container that uses it, an image may disappear as soon as its tag moves.
    if ((await findImage(engine, recorded.id)) === undefined)
      await pullReviewed(engine, lookup, recorded.digest);
    return { triggers };
  }
  // The resource records what the tag names now, so that the next `up` without a plan follows it.
  const current = await currentImage(engine, image, true, login);
  if (digest === undefined || digest === current?.id) return { triggers };
  const repoDigest = `${repositoryOf(image)}@${digest}`;
  const local = await findImage(engine, digest);
  if (local === undefined) await pullReviewed(engine, lookup, digest);
  const { Id: id } = local ?? (await findImage(engine, repoDigest))!;
  return { triggers, selected: { id, repoDigest } };
}

/** @param digest undefined if no registry is known to have the image. */
async function pullReviewed(
  engine: Engine,
  { image, setting, login }: TagLookup,
  digest: string | undefined,
): Promise<void> {
  const gone = (reason: string) => new UserError(`The image of the saved plan is gone. ${reason}`);
  if (digest === undefined)
    throw gone(`${setting} is ${image}, which names another image now; preview again.`);
  const pull = { image: `${repositoryOf(image)}@${digest}`, setting };
  await pullImage(engine, pull, login).catch((error: unknown) => {
    throw gone((error as Error).message);
  });
}

export interface RecordedImage {
  readonly name: string;
  /** The registry digest; undefined if only the engine has it. */
  readonly digest: string | undefined;
  readonly id: string;
  /** The `pullTriggers` of the image's resource. */
  readonly triggers: readonly string[];
}

export function recordedImage(outputs: Readonly<Record<string, unknown>>): RecordedImage {
  const { name, repoDigest = "", imageId, pullTriggers } = outputs;
  return {
    name: String(name),
    digest: String(repoDigest).split("@")[1],
    id: String(imageId),
    triggers: (pullTriggers ?? []) as readonly string[],
  };
}

/**
 * The triggers that make Pulumi look up an image again when its tag has moved.
 *
 * @param current the result of `currentImage`; undefined if it is not known.
 */
export function pullTriggers(
  previous: RecordedImage,
  current: CurrentImage | undefined,
): readonly string[] {
  const isSame = current === undefined || [previous.digest, previous.id].includes(current.id);
  if (isSame) return previous.triggers;
  const triggers = [current.id, ...(current.isPulled ? [pulledMark] : [])];
  // After a saved plan the triggers may name an image that the tag had left by then, and to which it has returned.
  return otherThan(previous.triggers, triggers);
}

/** The wanted triggers, with a mark if they would not replace the image's resource otherwise. */
export function otherThan(
  recorded: readonly string[],
  wanted: readonly string[],
): readonly string[] {
  return isDeepStrictEqual(wanted, recorded) ? [...wanted, "again"] : wanted;
}

/** A trigger that marks an image that the cluster pulled after its tag had moved. */
export const pulledMark = "pulled";

/**
 * Docker ignores the tag beside a digest, so a new tag with the previous digest changes nothing.
 *
 * @param engine undefined if it is unreachable.
 * @returns a warning if the registry cannot say whether the new tag has that digest too.
 * @throws UserError if it has another.
 */
export async function checkPinnedTag(
  engine: Engine | undefined,
  { setting, image, login }: Pick<TagLookup, "setting" | "image" | "login">,
  previous = "",
): Promise<string | undefined> {
  const [[name = "", digest], [oldName = "", oldDigest]] = [image.split("@"), previous.split("@")];
  const tagOf = (name: string) => normalizeImageName(name).split(":").at(-1);
  if (digest === undefined || digest !== oldDigest || tagOf(name) === tagOf(oldName))
    return undefined;
  const { digest: current } = engine ? await queryRegistry(engine, name, login) : {};
  if (current === digest) return undefined;
  const problem = `${setting} names ${name}, but still has the digest of ${oldName}, so the same version would run.`;
  if (current === undefined) return `${problem} To change the version, remove the @sha256:… part.`;
  throw new UserError(
    `${problem} To change the version, ${setAdvice(setting, `${name}@${current}`)}.`,
  );
}
