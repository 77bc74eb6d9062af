/**
 * Finds what the Docker engine refuses only when it starts a user's container, by which time the previous container may
 * be gone. None of the image's programs runs, unless the image is for another architecture. In case of doubt, the
 * container passes.
 */
import { filesOfArchive, getArchive, statPath } from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { architectureProblem, type ProgramStart } from "../../docker/images/architecture.ts";
import { type EngineImage, findImage } from "../../docker/images/pull.ts";
import { inspect } from "../../docker/inventory.ts";
import { withContainer } from "../../docker/temporary.ts";
import type { Labels } from "../../naming/labels.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import type { Program } from "../../settings/program/program.ts";
import { isAtOrBelow } from "../../settings/values/paths.ts";
import { quote } from "../../settings/values/reader.ts";
import { decoded } from "../files/uploads.ts";
import {
  folderFlag,
  type ImageFiles,
  notFound,
  programProblem,
  type ProgramSearch,
} from "./programCheck.ts";
import { commandLine } from "./userContainer.ts";

export interface CheckedContainer
  extends
    Pick<Program, "user" | "command" | "environment" | "files">,
    Pick<ProgramSearch, "uploads" | "added" | "mounts"> {
  /** The key of its settings, for example `groups.web.app`. */
  readonly setting: string;
  /** Default: the image's. */
  readonly entrypoint?: readonly string[];
  /** Default: the image's. */
  readonly workingDir?: string | undefined;
  /** A folder that its first process appends to `PATH`. Default: none. */
  readonly appendedPath?: string;
  /** Whether a shell has to set the variables of its `secretEnvironment`. Default: false. */
  readonly needsShell?: boolean;
  /** Whether its `checkCommand` asks for the image's HEALTHCHECK. Default: false. */
  readonly usesImageCheck?: boolean;
}

/** @returns sentences that name the setting; none if the engine does not have the image. */
export async function findStartErrors(
  engine: Engine,
  image: string,
  container: CheckedContainer,
  labels: Labels,
): Promise<string[]> {
  const found = await findImage(engine, image);
  if (found === undefined) return [];
  return await withContainer(engine, { Image: found.Id, Labels: labels }, async (id) => {
    const imageFiles: ImageFiles = {
      stat: (path) => statPath(engine, id, path),
      archive: (path) => getArchive(engine, id, path),
    };
    const errors = [
      await userError(container, found.Config, imageFiles),
      ...(await targetErrors(container, found.Config, imageFiles)),
      await programError(container, found.Config, imageFiles, (start) =>
        architectureProblem(engine, found, start, labels),
      ),
      imageCheckError(container, found.Config),
      await shellError(container, imageFiles),
    ].filter((error) => error !== undefined);
    // A container that someone has removed has no files either.
    if (errors.length > 0) await inspect(engine, id);
    return errors;
  });
}

function imageCheckError(
  { setting, usesImageCheck = false }: CheckedContainer,
  { Healthcheck }: EngineImage["Config"],
): string | undefined {
  if (!usesImageCheck || Healthcheck?.Test?.[0]?.startsWith("CMD")) return undefined;
  return `${setting}.checkCommand is image, but the image has no HEALTHCHECK; set it to a command, or remove it`;
}

async function shellError(
  { setting, needsShell }: CheckedContainer,
  imageFiles: ImageFiles,
): Promise<string | undefined> {
  if (!needsShell || (await imageFiles.stat("/bin/sh"))) return undefined;
  return (
    `${setting}.secretEnvironment needs /bin/sh, which the image does not have; list the secrets in ` +
    "`secrets` instead, and let the app read them from /run/secrets"
  );
}

const maxId = 2 ** 31 - 1;

/** Source: `GetExecUser` in https://github.com/moby/sys/blob/main/user/user.go */
async function userError(
  { setting, user, uploads }: CheckedContainer,
  { User = "" }: EngineImage["Config"],
  imageFiles: ImageFiles,
): Promise<string | undefined> {
  const [name = "", group = ""] = (user ?? User).split(":");
  const subject =
    user === undefined
      ? `${setting}.user is not set, and the image's USER is ${quote(User)}`
      : `${setting}.user is ${quote(user)}`;
  const parts = [
    ["user", name, "/etc/passwd"],
    ["group", group, "/etc/group"],
  ] as const;
  for (const [kind, value, path] of parts) {
    if (/^[+-]?\d*$/.test(value)) {
      if (Number(value) >= 0 && Number(value) <= maxId) continue;
      return `${subject}, but an ID must be from 0 to ${maxId}`;
    }
    const archive = await imageFiles.archive(path);
    const [file] = await filesOfArchive(archive);
    const isLink = archive !== undefined && file === undefined;
    const lines = (file?.content.toString() ?? "").split("\n");
    const isReplaced = uploads.some((upload) => upload.path === path);
    if (isLink || isReplaced || lines.some((line) => line.trim().startsWith(`${value}:`))) continue;
    return `${subject}, but the image has no such ${kind} in ${path}; name one that it has, or use a numeric ID`;
  }
  return undefined;
}

/** Errors for entries of `files` that would put a file in place of a folder, or the reverse. */
async function targetErrors(
  { setting, files, uploads, mounts }: CheckedContainer,
  { Volumes }: EngineImage["Config"],
  imageFiles: ImageFiles,
): Promise<string[]> {
  const volumes = [...mounts, ...Object.keys(Volumes ?? {})];
  const errors: string[] = [];
  for (const [target, source] of Object.entries(files)) {
    const isFile = uploads.some(({ path }) => path === target);
    const isEmpty = !uploads.some(({ path }) => isAtOrBelow(path, target));
    const isMountPoint = volumes.some((volume) => isAtOrBelow(volume, target));
    // What a volume has there may differ from the image.
    const isInVolume = volumes.some((volume) => isAtOrBelow(target, volume));
    if (isEmpty || (isInVolume && !isMountPoint)) continue;
    const stat = isMountPoint
      ? { mode: folderFlag, linkTarget: "" }
      : await imageFiles.stat(target);
    if (stat === undefined || stat.linkTarget) continue;
    const hasFolder = stat.mode >= folderFlag;
    if (isFile !== hasFolder) continue;
    const subject = `${setting}.files has ${target}: ${source}`;
    errors.push(
      isFile
        ? `${subject}, which is a file, but the container has a folder there; add the file's name to that path`
        : `${subject}, which is a folder, but the image has a file there; choose another path`,
    );
  }
  return errors;
}

/** Docker's, for an image that sets none. */
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

async function programError(
  container: CheckedContainer,
  config: EngineImage["Config"],
  imageFiles: ImageFiles,
  tryProgram: (start: ProgramStart) => Promise<string | undefined>,
): Promise<string | undefined> {
  const { setting, command, entrypoint = [], environment, uploads, added, mounts } = container;
  const [program] = commandLine(config, command, entrypoint);
  if (program === undefined) {
    return `${setting}.command is not set, and there is no entrypoint or default command; set it to the program to run`;
  }
  const imagePath = config.Env?.findLast((variable) => variable.startsWith("PATH="))?.slice(5);
  const ownPath = environment["PATH"] ?? imagePath ?? defaultPath;
  if ([program, ownPath].includes(unknownString)) return undefined;
  const path = container.appendedPath ? `${ownPath}:${container.appendedPath}` : ownPath;
  const workingDir = container.workingDir ?? config.WorkingDir ?? "";
  const search = { image: imageFiles, path, workingDir, uploads, added, mounts };
  // Only these may be the program, or its interpreter.
  const files = uploads
    .filter(({ isExecutable, mode = 0 }) => isExecutable || (mode & 0o111) !== 0)
    .map((file) => decoded({ ...file, mode: 0o755 }));
  const problem =
    (await programProblem(program, search)) ??
    (await tryProgram({ program, path, workingDir, files }));
  if (problem !== notFound) return problem && `${setting} runs ${quote(program)}, but ${problem}`;
  const advice = /\s/.test(program)
    ? "each argument must be an item of its own"
    : "name a program that it has, or add this one";
  return `${setting} runs ${quote(program)}, but the image has no such file${program.includes("/") ? "" : " in its PATH"}; ${advice}`;
}
