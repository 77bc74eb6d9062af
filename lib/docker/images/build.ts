/**
 * Builds images with the docker client when components/cluster/images.ts selects it, and removes a stack's unused
 * images.
 */
import { cpSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { maskOf } from "../../output/masking.ts";
import { quoted } from "../../output/printable.ts";
import { isMap, parseJson } from "../../system/json.ts";
import { proxyVariables } from "../../system/proxies.mjs";
import { clientEnvironment, CommandError, run } from "../../system/run.ts";
import { withTemporaryFolder } from "../../system/writtenFiles.ts";
import { baseImageLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { isAppImage, namesFromLabels } from "../../naming/names.ts";
import { query } from "../api.ts";
import { buildEnvironmentFor, type Engine } from "../engine.ts";
import type { FoundContainer } from "../found.ts";
import { labelFilter, listContainers, listImages } from "../inventory.ts";
import { requestIfExists } from "../requests.ts";
import { engineArchitecture, execFormatError } from "./architecture.ts";
import type { ImageSource } from "./buildContext.ts";
import { writeHandlerFolder } from "./handlerFiles.ts";
import { expandHome } from "../../system/localFiles.ts";
import { type Builder, chooseBuilder, dockerfileOf, sshSource } from "./builder.ts";
import { removeKeptTags, removeTag } from "./keptTags.ts";
import { isPinned } from "./pinned.ts";

export interface ImageBuild extends Omit<ImageSource, "args"> {
  readonly image: string;
  readonly buildArgs: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  /** The folder with the user's event handlers, which are added to those of the context. Default: none. */
  readonly handlerFolder?: string | undefined;
  /** The setting that names the folder, for messages. Default: the folder is the project's own. */
  readonly setting?: string | undefined;
}

/** Milliseconds. Includes compiling Serf. */
const buildTimeout = 900_000;

/**
 * Builds an image on the engine itself, whichever builder the user has selected: a container builder would keep the
 * image in its own cache. The environment has the engine's address, so the client's context and builder are
 * both `default` (https://github.com/docker/cli/blob/v28.5.2/cmd/docker/builder.go does the same unless a builder is
 * named).
 */
export async function buildImage(engine: Engine, build: ImageBuild): Promise<void> {
  const subject = build.setting ?? `The image ${build.image}`;
  const builder = await chooseBuilder(engine, build, subject);
  const env = {
    ...clientEnvironment(buildEnvironmentFor(engine)),
    BUILDX_BUILDER: "default",
    // In containerd's image store an attestation gives even a cached build a new ID, which would count as a new version.
    BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
    DOCKER_BUILDKIT: builder.usesBuildKit ? "1" : "0",
  };
  try {
    await withTemporaryFolder(async (scratch) => {
      const paths = [...dockerfileOption(build, builder, scratch), mergedContext(build, scratch)];
      const args = [...buildCommand(build, builder), ...paths];
      await run(builder.client, args, { timeout: buildTimeout, env });
    });
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const minutes = buildTimeout / 60_000;
    const reason = error.hasTimedOut ? `, since that takes more than ${minutes} minutes` : "";
    const secrets = (build.secrets ?? []).map(
      (_, index) => process.env[secretVariable(index)] ?? "",
    );
    const output = outputTail(error, secrets) || (error.cause as Error).message;
    const hint = output.includes(execFormatError)
      ? ` The Docker engine runs on ${await engineArchitecture(engine)}, and a step's program or its FROM image may be for another architecture.`
      : "";
    throw new Error(
      `${subject} cannot be built${reason}.${hint} The output ends:\n${quoted(output)}`,
      { cause: error },
    );
  }
}

/** The last steps say what has failed. The client prints them on standard output without BuildKit, else on standard error. */
function outputTail({ stdout, stderr }: CommandError, secrets: readonly string[]): string {
  const lines = [stdout, stderr].join("\n").trim().split("\n");
  // BuildKit clips a step's output, and resumes it, at any byte, which may be within a secret.
  const isClip = (index: number) => lines[index]?.includes("[output clipped") ?? false;
  const wholeLines = lines.filter((_, index) => !isClip(index - 1) && !isClip(index + 1));
  return maskOf(secrets)(wholeLines.slice(-30).join("\n"));
}

/** The variable in which a build gets the value of one of its `secrets`. */
export function secretVariable(index: number): string {
  return `SERF_BUILD_SECRET_${index}`;
}

/** The context, or a copy of it with more handlers, since Docker takes a single folder. */
function mergedContext({ context, handlerFolder }: ImageBuild, scratch: string): string {
  if (handlerFolder === undefined) return expandHome(context);
  const folder = join(scratch, "context");
  cpSync(context, folder, { recursive: true });
  writeHandlerFolder(handlerFolder, join(folder, "handlers"));
  return folder;
}

function dockerfileOption(build: ImageBuild, builder: Builder, scratch: string): string[] {
  const original = dockerfileOf(build);
  if (builder.dockerfile === undefined) return build.dockerfile ? ["--file", original] : [];
  const copy = join(scratch, "Dockerfile");
  writeFileSync(copy, builder.dockerfile);
  // BuildKit looks for the ignore file next to the Dockerfile.
  if (existsSync(`${original}.dockerignore`))
    cpSync(`${original}.dockerignore`, `${copy}.dockerignore`);
  return ["--file", copy];
}

function buildCommand(build: ImageBuild, { frontend }: Builder): string[] {
  const { image, target, buildArgs, labels, secrets = [], ssh = [] } = build;
  // Docker leaves these arguments out of the image's history
  // (https://docs.docker.com/reference/dockerfile/#predefined-args). The client reads their values from its
  // environment.
  const proxies = proxyVariables.filter((name) => process.env[name]);
  return [
    "build",
    // Without BuildKit, a failed step's container would be left behind.
    "--force-rm",
    "--tag",
    image,
    ...(build.pull ? ["--pull"] : []),
    ...(target === undefined ? [] : ["--target", target]),
    ...keyValueOptions("--build-arg", {
      ...(frontend && { BUILDKIT_SYNTAX: frontend }),
      ...buildArgs,
    }),
    ...proxies.flatMap((name) => ["--build-arg", name]),
    ...secrets.flatMap((name, index) => ["--secret", `id=${name},env=${secretVariable(index)}`]),
    ...ssh.flatMap((entry) => ["--ssh", sshSource(entry).join("=")]),
    ...keyValueOptions("--label", labels),
  ];
}

function keyValueOptions(option: string, values: Readonly<Record<string, string>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => [option, `${name}=${value}`]);
}

export interface ImageRemovalInput {
  readonly image: string;
  readonly labels: Labels;
}

/**
 * Removes an image of a stack, and the stack's untagged images. Once the stack has no containers, also removes the
 * repository's images that earlier updates kept because they were in use.
 */
export async function removeImage(
  engine: Engine,
  { image, labels }: ImageRemovalInput,
): Promise<void> {
  // Containers inherit the image's labels; the role label distinguishes members from other containers.
  const label = [...labelFilter(labels), roleLabel];
  const path = `/containers/json?${query({ all: "1", filters: { ancestor: [image], label } })}`;
  const dependents = (await requestIfExists(engine, { method: "GET", path }, [400, 404])) as
    unknown[] | undefined;
  const containers = await listContainers(engine, labels);
  // Members still use the image: the change to another one stopped halfway and was reverted.
  if (dependents?.length || containers.some((found) => isBuiltOn(image, found))) return;
  // Only the stack's images: the name may since have moved to somebody else's image.
  const removable = (await listImages(engine, labels)).filter((found) => !isPinned(found, labels));
  const names = removable.flatMap(({ names }) => names);
  const isStackEmpty = containers.every((container) => container.labels[roleLabel] === undefined);
  // The release keeps the images of recent versions for rollbacks; see `lib/apps/versions.ts`.
  const { prefix } = namesFromLabels(labels);
  if (!isStackEmpty && isAppImage(prefix, image)) return;
  if (isStackEmpty) await removeKeptTags(engine, labels);
  // An image that a container still uses is kept.
  for (const name of unusedNames(image, names, isStackEmpty)) await removeTag(engine, name);
  // An image that was pushed still has its digest when its last name is gone.
  const untagged = (await listImages(engine, labels)).filter(({ names }) => names.length === 0);
  for (const { id } of untagged) await removeTag(engine, id);
}

/** Whether this is the user's image of a member's workload. Not every builder records that as an ancestor. */
function isBuiltOn(image: string, { labels }: FoundContainer): boolean {
  const base = parseJson(labels[baseImageLabel] ?? "");
  return isMap(base) && base["name"] === image;
}

/** The names of the stack's images to remove. `isStackEmpty`: the stack has no containers left. */
export function unusedNames(
  image: string,
  names: readonly string[],
  isStackEmpty: boolean,
): string[] {
  const repository = image.slice(0, image.lastIndexOf(":") + 1);
  return names.filter((name) => name === image || (isStackEmpty && name.startsWith(repository)));
}
