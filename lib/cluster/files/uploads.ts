/** Reads the setting `files`: what a user's container gets in addition to its image. */
import { constants, readFileSync, statSync } from "node:fs";
import { join } from "node:path/posix";
import type { ArchivedFile } from "../../docker/archive.ts";
import { expandHome, filesBelow, sizeOf } from "../../system/localFiles.ts";
import type { Program } from "../../settings/program/program.ts";

/** A file that is copied into a container. The state stores its content, encrypted, and not its source path. */
export interface UploadedFile {
  /** In the container. */
  readonly path: string;
  /** In base64. */
  readonly content: string;
  readonly isExecutable: boolean;
  /** The permissions of a file in a folder. Default: the entry is a single file, which everybody may read. */
  readonly mode?: number;
}

/** Write permissions of group and others depend on the umask of a checkout, which must not replace a container. */
const keptPermissions = 0o755;

export function readUploads({ files }: Pick<Program, "files">): UploadedFile[] {
  const read = (path: string, source: string): UploadedFile => ({
    path,
    content: readFileSync(source, "base64"),
    isExecutable: (statSync(source).mode & constants.S_IXUSR) !== 0,
  });
  return Object.entries(files).flatMap(([path, entry]) => {
    const source = expandHome(entry);
    if (sizeOf(source) !== "folder") return read(path, source);
    return filesBelow(source).map((file) => ({
      ...read(join(path, file), join(source, file)),
      mode: statSync(join(source, file)).mode & keptPermissions,
    }));
  });
}

/** Without a mode, the provider gives an executable file 744, which only root can run. */
export function withMode(file: UploadedFile): UploadedFile {
  return { mode: file.isExecutable ? 0o755 : 0o644, ...file };
}

export function decoded(file: UploadedFile): ArchivedFile {
  return { ...file, content: Buffer.from(file.content, "base64") };
}
