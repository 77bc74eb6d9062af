/**
 * Finds what the Docker engine refuses only when it starts a user's container, by which time the previous container may
 * be gone. None of the image's programs runs. In case of doubt, the container passes.
 */
import {
  filesOfArchive,
  getArchive,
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
import { type ImageFiles, notFound, programProblem, type ProgramSearch } from "./programCheck.ts";
import { commandLine } from "./userContainer.ts";

export interface CheckedContainer
  extends
    Pick<Program, "user" | "command" | "environment">,
    Pick<ProgramSearch, "files" | "mounts"> {
  /** The key of its settings, for example `groups.web.app`. */
  readonly setting: string;
  /** Default: the image's. */
  readonly entrypoint?: readonly string[];
  /** Default: the image's. */
  readonly workingDir?: string | undefined;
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
  const path = environment["PATH"] ?? imagePath;
  if ([program, path].includes(unknownString)) return undefined;
  const workingDir = container.workingDir ?? config.WorkingDir ?? "";
  const problem = await programProblem(program, {
    image: imageFiles,
    path,
    workingDir,
    files,
    mounts,
  });
  if (problem !== notFound) return problem && `${setting} runs ${quote(program)}, but ${problem}`;
  const advice = /\s/.test(program)
    ? "each argument must be an item of its own"
    : "name a program that it has, or add this one";
  return `${setting} runs ${quote(program)}, but the image has no such file${program.includes("/") ? "" : " in its PATH"}; ${advice}`;
}
