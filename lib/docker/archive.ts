/** Reads and writes the files of a container, running or not, including its volumes. */
import { buffer } from "node:stream/consumers";
import { extract, type Header, pack } from "tar-stream";
import { query } from "./api.ts";
import type { Engine } from "./engine.ts";
import { requestIfExists } from "./requests.ts";

export interface ArchivedFile {
  readonly path: string;
  readonly content: Buffer;
  /** Default: world-readable. */
  readonly mode?: number | undefined;
  /** Only of a file that was read. */
  readonly modified?: Date;
}

export interface ArchiveEntry extends ArchivedFile {
  /** The target of a symbolic link. Default: it is no link. */
  readonly link?: string;
}

/** Milliseconds. There may be many files. */
const timeout = 600_000;

/** A file or a folder as a tar archive; undefined if the container does not have it. */
export async function getArchive(
  engine: Engine,
  container: string,
  path: string,
): Promise<Buffer | undefined> {
  const request = `/containers/${container}/archive?${query({ path })}`;
  return (await requestIfExists(engine, { method: "GET", path: request, timeout })) as
    Buffer | undefined;
}

export interface PathStat {
  readonly size: number;
  /** The permissions, and Go's flags for the type above them. */
  readonly mode: number;
  /** The absolute path to which a link leads in the end; empty for anything else. */
  readonly linkTarget: string;
}

/** Undefined unless the container has a file, a folder or a link at the path. */
export async function statPath(
  engine: Engine,
  container: string,
  path: string,
): Promise<PathStat | undefined> {
  const request = `/containers/${container}/archive?${query({ path })}`;
  const headers = (await requestIfExists(engine, { method: "HEAD", path: request })) as
    { readonly "x-docker-container-path-stat": string } | undefined;
  if (headers === undefined) return undefined;
  const json = Buffer.from(headers["x-docker-container-path-stat"], "base64").toString();
  return JSON.parse(json) as PathStat;
}

/** Unpacks a tar archive into a folder that exists. */
export async function putArchive(
  engine: Engine,
  container: string,
  folder: string,
  body: Buffer,
): Promise<void> {
  const path = `/containers/${container}/archive?${query({ path: folder })}`;
  await engine.client.request({ method: "PUT", path, body, timeout });
}

/** The regular files at a path. Their paths begin with the name of that file or folder. */
export async function getFiles(
  engine: Engine,
  container: string,
  path: string,
): Promise<ArchivedFile[]> {
  return await filesOfArchive(await getArchive(engine, container, path));
}

/** The regular files in an archive. */
export async function filesOfArchive(archive: Buffer | undefined): Promise<ArchivedFile[]> {
  return (await unpack(archive)).filter(({ type }) => type === "file");
}

/** All entries of an archive, including its folders. */
export async function unpack(
  archive: Buffer | undefined,
): Promise<(ArchiveEntry & Pick<Header, "type">)[]> {
  if (archive === undefined) return [];
  const entries = extract();
  entries.end(archive);
  const unpacked = [];
  for await (const entry of entries) {
    const { type, name: path, mode, mtime: modified, linkname } = entry.header;
    const link = type === "symlink" && { link: linkname };
    unpacked.push({ type, path, content: await buffer(entry), mode, modified, ...link });
  }
  return unpacked;
}

export interface NewFile extends Pick<ArchiveEntry, "mode" | "link"> {
  /** That of a folder ends in a slash. Missing parents are created. */
  readonly path: string;
  /** Default: empty. */
  readonly content?: Buffer | string;
  /** The ID of its user and of its group. Default: root. */
  readonly owner?: number;
}

/** @param folder where the paths start. With a read-only root file system, it has to be in a volume. */
export async function putFiles(
  engine: Engine,
  container: string,
  files: readonly NewFile[],
  folder = "/",
): Promise<void> {
  if (files.length === 0) return;
  const archive = pack();
  for (const { path, content = "", mode = 0o644, link, owner = 0 } of files) {
    const header = { name: path.replace(/^\//, ""), mode, uid: owner, gid: owner };
    if (link !== undefined) archive.entry({ ...header, type: "symlink", linkname: link });
    else if (path.endsWith("/")) archive.entry({ ...header, type: "directory" });
    else archive.entry(header, content);
  }
  archive.finalize();
  await putArchive(engine, container, folder, await buffer(archive));
}
