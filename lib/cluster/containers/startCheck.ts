/**
 * Finds what the Docker engine refuses only when it starts a user's container, by which time the previous container may
 * be gone. None of the image's programs runs. In case of doubt, the container passes.
 */
import { basename, resolve } from "node:path/posix";
import {
  filesOfArchive,
  getArchive,
  type PathStat,
  statPath,
  withUnstartedContainer,
} from "../../docker/archive.ts";
import type { Engine } from "../../docker/engine.ts";
import { type EngineImage, findImage } from "../../docker/images/pull.ts";
import { inspect } from "../../docker/inventory.ts";
import type { Labels } from "../../naming/labels.ts";
import { unknownString } from "../../naming/resourceTypes.ts";
import type { Program } from "../../settings/program.ts";
import { quote } from "../../settings/values/reader.ts";
import { commandLine } from "./userContainer.ts";

export interface CheckedContainer extends Pick<Program, "user" | "command" | "environment"> {
  /** The key of its settings, for example `groups.web.app`. */
  readonly setting: string;
  /** Default: the image's. */
  readonly entrypoint?: readonly string[];
  /** Default: the image's. */
  readonly workingDir?: string | undefined;
  /** The files and folders that it has in addition to the image's. */
  readonly files: readonly string[];
  /** The paths of its volumes and host folders. */
  readonly mounts: readonly string[];
}

interface ImageFiles {
  readonly stat: (path: string) => Promise<PathStat | undefined>;
  readonly archive: (path: string) => Promise<Buffer | undefined>;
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
  return await withUnstartedContainer(engine, found.Id, labels, async (id) => {
    const imageFiles: ImageFiles = {
      stat: (path) => statPath(engine, id, path),
      archive: (path) => getArchive(engine, id, path),
    };
    const errors = [
      await userError(container, found.Config, imageFiles),
      await programError(container, found.Config, imageFiles),
    ].filter((error) => error !== undefined);
    // A container that someone has removed has no files either.
    if (errors.length > 0) await inspect(engine, id);
    return errors;
  });
}

const maxId = 2 ** 31 - 1;

/** Source: `GetExecUser` in https://github.com/moby/sys/blob/main/user/user.go */
async function userError(
  { setting, user, files }: CheckedContainer,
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
    if (isLink || files.includes(path) || lines.some((line) => line.trim().startsWith(`${value}:`)))
      continue;
    return `${subject}, but the image has no such ${kind} in ${path}; name one that it has, or use a numeric ID`;
  }
  return undefined;
}

/** Docker's default. */
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

async function programError(
  container: CheckedContainer,
  config: EngineImage["Config"],
  imageFiles: ImageFiles,
): Promise<string | undefined> {
  const { setting, command, entrypoint = [], environment, files, mounts } = container;
  const [program] = commandLine(config, command, entrypoint);
  if (program === undefined) {
    return `${setting}.command is not set, and there is no entrypoint or default command; set it to the program to run`;
  }
  const imagePath = config.Env?.findLast((variable) => variable.startsWith("PATH="))?.slice(5);
  const path = environment["PATH"] ?? imagePath ?? defaultPath;
  const isPath = program.includes("/");
  const folders = isPath ? [""] : [...path.split(":"), ...defaultPath.split(":")];
  const workingDir = container.workingDir ?? config.WorkingDir ?? "";
  const candidates = new Set(folders.map((folder) => resolve("/", workingDir, folder, program)));
  // Links in the image may lead to an added file, or into a mount.
  const mayBeAdded =
    files.some((file) => basename(file) === basename(program) || program.startsWith(`${file}/`)) ||
    mounts.some((mount) => isPath || [...candidates].some((file) => file.startsWith(mount)));
  if (mayBeAdded || [program, path].includes(unknownString)) return undefined;
  let problem: string | undefined;
  for (const candidate of program === "" ? [] : candidates) {
    const stat = await imageFiles.stat(candidate);
    if (stat === undefined) continue;
    const found = await whyNotRunnable(stat.linkTarget || candidate, container, imageFiles);
    if (found === undefined) return undefined;
    problem ??= found;
  }
  if (problem !== undefined) return `${setting} runs ${quote(program)}, but ${problem}`;
  const advice = /\s/.test(program)
    ? "each argument must be an item of its own"
    : "name a program that it has, or add this one";
  return `${setting} runs ${quote(program)}, but the image has no such file${isPath ? "" : " in its PATH"}; ${advice}`;
}

/** Source: https://pkg.go.dev/io/fs#ModeDir */
const folderFlag = 2 ** 31;

/** A larger file is not fetched to see whether it is a script. */
const maxScriptBytes = 256 * 1024;

/** @param path of a file in the image, or where a link leads. */
async function whyNotRunnable(
  path: string,
  { files, mounts }: CheckedContainer,
  imageFiles: ImageFiles,
): Promise<string | undefined> {
  const stat = await imageFiles.stat(path);
  if (stat === undefined || [...files, ...mounts].some((added) => path.startsWith(added)))
    return undefined;
  if (stat.mode >= folderFlag) return `${quote(path)} is a folder; name a program`;
  if ((stat.mode & 0o111) === 0)
    return `${quote(path)} is not executable; give it the mode 755 in the image`;
  if (stat.size > maxScriptBytes) return undefined;

  const [file] = await filesOfArchive(await imageFiles.archive(path));
  const [, interpreter, firstArgument = ""] =
    /^#![ \t]*(\/[^ \t\n]*)[ \t]*([^ \t\n]*)/.exec(file?.content.toString() ?? "") ?? [];
  if (interpreter === undefined) return undefined;
  // Linux takes the CR for a part of the name. Some interpreters ignore it after an option.
  if ((basename(interpreter) === "env" ? firstArgument : interpreter).endsWith("\r"))
    return `${quote(path)} has CRLF line endings; save it with LF line endings`;
  const mayBeAdded =
    files.some((added) => basename(added) === basename(interpreter)) ||
    mounts.some((mount) => interpreter.startsWith(mount));
  if (mayBeAdded || (await imageFiles.stat(interpreter)) !== undefined) return undefined;
  return `${quote(path)} needs ${quote(interpreter)}, which the image does not have; install it, or change the script's first line`;
}
