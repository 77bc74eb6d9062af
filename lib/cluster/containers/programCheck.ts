/** Whether a container can run a program, judged by the files of its image. In case of doubt, it can. */
import { basename, normalize, resolve } from "node:path/posix";
import { filesOfArchive, type PathStat } from "../../docker/archive.ts";
import { quote } from "../../settings/values/reader.ts";
import type { UploadedFile } from "../files/uploads.ts";

export interface ImageFiles {
  readonly stat: (path: string) => Promise<PathStat | undefined>;
  readonly archive: (path: string) => Promise<Buffer | undefined>;
}

/** Where a container finds its programs. */
export interface ProgramSearch {
  readonly image: ImageFiles;
  /** The variable `PATH`. */
  readonly path: string;
  readonly workingDir: string;
  /** The content of its setting `files`. */
  readonly uploads: readonly UploadedFile[];
  /** The other files and folders that it has in addition to the image's. */
  readonly added: readonly string[];
  /** The paths of its volumes and host folders. */
  readonly mounts: readonly string[];
}

/** The problem of a program that does not exist. */
export const notFound = "not found";

/** Source: https://pkg.go.dev/io/fs#ModeDir */
export const folderFlag = 2 ** 31;

/** A larger file is not fetched to see whether it is a script. */
const maxScriptBytes = 256 * 1024;

/**
 * @param scripts those that have led to this program as their interpreter. Default: none.
 * @returns {@link notFound}, or a clause with advice; undefined if the program may run.
 */
export async function programProblem(
  program: string,
  search: ProgramSearch,
  scripts: readonly string[] = [],
): Promise<string | undefined> {
  const { image, path, workingDir, uploads, added, mounts } = search;
  const isPath = program.includes("/");
  const folders = isPath ? [""] : path.split(":");
  const candidates = new Set(folders.map((folder) => resolve("/", workingDir, folder, program)));
  const upload = isPath && uploads.find((file) => candidates.has(normalize(file.path)));
  if (upload) return await uploadProblem(upload, search, scripts);
  const files = [...added, ...uploads.map((file) => file.path)];
  // By its name, since a link in the image may lead to an added file.
  const mayBeAdded =
    files.some((file) => basename(file) === basename(program) || program.startsWith(`${file}/`)) ||
    mounts.some((mount) => [...candidates].some((file) => file.startsWith(mount)));
  if (mayBeAdded) return undefined;

  let firstProblem: string | undefined;
  for (const candidate of program === "" ? [] : candidates) {
    const stat = await image.stat(candidate);
    if (stat === undefined) continue;
    const problem = stat.linkTarget
      ? await programProblem(stat.linkTarget, search, scripts)
      : await fileProblem(candidate, stat, search, scripts);
    if (problem === undefined) return undefined;
    firstProblem ??= problem;
  }
  // A folder in the path may be a link into a mount. An interpreter is not expected there.
  return (
    firstProblem ?? (isPath && mounts.length > 0 && scripts.length === 0 ? undefined : notFound)
  );
}

async function uploadProblem(
  { path, content, isExecutable, mode = 0 }: UploadedFile,
  search: ProgramSearch,
  scripts: readonly string[],
): Promise<string | undefined> {
  if (!isExecutable && (mode & 0o111) === 0)
    return `${quote(path)} is not executable; run \`chmod +x\` on its source in files`;
  if (scripts.includes(path)) return undefined;
  return await scriptProblem(path, Buffer.from(content, "base64"), search, scripts);
}

async function fileProblem(
  path: string,
  { mode, size }: PathStat,
  search: ProgramSearch,
  scripts: readonly string[],
): Promise<string | undefined> {
  if (mode >= folderFlag) return `${quote(path)} is a folder; name a program`;
  if ((mode & 0o111) === 0)
    return `${quote(path)} is not executable; give it the mode 755 in the image`;
  if (size > maxScriptBytes || scripts.includes(path)) return undefined;

  const [file] = await filesOfArchive(await search.image.archive(path));
  return file && (await scriptProblem(path, file.content, search, scripts));
}

async function scriptProblem(
  path: string,
  content: Buffer,
  search: ProgramSearch,
  scripts: readonly string[],
): Promise<string | undefined> {
  const [, interpreter, argument = ""] =
    /^#![ \t]*([^ \t\n]*\/[^ \t\n]*)[ \t]*(.*?)[ \t]*(\n|$)/s.exec(
      content.toString("utf8", 0, maxScriptBytes),
    ) ?? [];
  if (interpreter === undefined) return undefined;
  // Linux takes a CR for a part of the line. Perl and Python ignore it after an option, but a shell does not.
  if (interpreter.endsWith("\r") || (/(\/env|sh)$/.test(interpreter) && /^\S+\r$/.test(argument)))
    return `${quote(path)} has CRLF line endings; save it with LF line endings`;
  const isLookedUp = basename(interpreter) === "env" && /^\w[\w.+-]*$/.test(argument);
  for (const needed of [interpreter, ...(isLookedUp ? [argument] : [])]) {
    const problem = await programProblem(needed, search, [...scripts, path]);
    if (problem === notFound)
      return `${quote(path)} needs ${quote(needed)}, which the image does not have; install it, or change the script's first line`;
    if (problem !== undefined) return problem;
  }
  return undefined;
}
