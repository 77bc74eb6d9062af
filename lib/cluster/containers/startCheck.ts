/**
 * Finds what the Docker engine refuses only when it starts a user's container, by which time the previous container may
 * be gone. None of the image's programs runs. In case of doubt, the container passes.
 */
import { basename, resolve } from "node:path/posix";
import {
  filesOfArchive,
  getArchive,
  hasFile,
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
    const errors = [
      await userError(container, found.Config, (path) => getArchive(engine, id, path)),
      await programError(container, found.Config, (path) => hasFile(engine, id, path)),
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
  read: (path: string) => Promise<Buffer | undefined>,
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
    const archive = await read(path);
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
  exists: (path: string) => Promise<boolean>,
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
  for (const candidate of program === "" ? [] : candidates) {
    if (await exists(candidate)) return undefined;
  }
  const advice = /\s/.test(program)
    ? "each argument must be an item of its own"
    : "name a program that it has, or add this one";
  return `${setting} runs ${quote(program)}, but the image has no such file${isPath ? "" : " in its PATH"}; ${advice}`;
}
