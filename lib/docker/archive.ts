/** Reads and writes the files of a container, running or not, including its volumes. */
import { buffer } from "node:stream/consumers";
import { extract, pack } from "tar-stream";
import { type Labels, roleLabel } from "../naming/labels.ts";
import { query } from "./api.ts";
import type { Engine } from "./engine.ts";
import { requestIfExists, withContainer } from "./requests.ts";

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

/** The regular files in an archive. Their paths begin with the name of the archived file or folder. */
export async function filesOfArchive(archive: Buffer | undefined): Promise<ArchivedFile[]> {
  return (await entriesOfArchive(archive)).filter(({ link }) => link === undefined);
}

/** Like {@link filesOfArchive}, with the symbolic links. */
export async function entriesOfArchive(archive: Buffer | undefined): Promise<ArchiveEntry[]> {
  if (archive === undefined) return [];
  const entries = extract();
  entries.end(archive);
  const files: ArchiveEntry[] = [];
  for await (const entry of entries) {
    const content = await buffer(entry);
    const { type, name: path, mode, mtime: modified, linkname } = entry.header;
    if (type === "file") files.push({ path, content, mode, modified });
    if (type === "symlink") files.push({ path, content, link: linkname });
  }
  return files;
}

/** @param files with paths relative to the container's root; that of a folder ends in a slash. Missing parents are created. */
export async function putFiles(
  engine: Engine,
  container: string,
  files: readonly ArchiveEntry[],
): Promise<void> {
  const archive = pack();
  for (const { path: name, content, mode = 0o644, link } of files) {
    if (link !== undefined) archive.entry({ name, type: "symlink", linkname: link });
    else if (name.endsWith("/")) archive.entry({ name, type: "directory", mode });
    else archive.entry({ name, mode }, content);
  }
  archive.finalize();
  await putArchive(engine, container, "/", await buffer(archive));
}

/** Docker reads the files of an image only through a container. */
export function withUnstartedContainer<T>(
  engine: Engine,
  image: string,
  labels: Labels,
  work: (container: string) => Promise<T>,
): Promise<T> {
  const body = {
    Image: image,
    // Some images have no command. The container is never started.
    Cmd: ["-"],
    Labels: { ...labels, [roleLabel]: "writer" },
    HostConfig: { NetworkMode: "none" },
  };
  return withContainer(engine, body, work);
}
