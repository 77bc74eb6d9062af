/** Reads the folder of the setting `handlerFolder` as members get it. An edition is one state of that folder. */
import { createHash } from "node:crypto";
import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { dirname, join, resolve } from "node:path/posix";
import type { ArchiveEntry } from "../../docker/archive.ts";
import { contextFiles } from "../../docker/images/buildContext.ts";
import type { Edition } from "../../serf/config.ts";
import { handlersPath } from "../../settings/program/memberPaths.ts";
import type { ClusterSettings } from "../../settings/types.ts";

interface PlannedEdition {
  readonly edition?: Edition;
  /** A hash of each file and subfolder at the top, by which a review names what has changed. */
  readonly scriptHashes?: Readonly<Record<string, string>>;
}

/** The folder may be large, and is read once in each run. */
const planned = new WeakMap<ClusterSettings, PlannedEdition>();

/** Empty without files in a `handlerFolder`, and for Swarm services, which have the scripts in their image. */
export function planEdition(settings: ClusterSettings): PlannedEdition {
  const { handlerFolder: folder, swarm } = settings;
  if (folder === undefined || swarm === "services") return {};
  if (!planned.has(settings)) {
    const files = readFolder(folder);
    const atTop = [...Map.groupBy(files, ({ path }) => path.split("/")[0]!)];
    const scriptHashes = Object.fromEntries(atTop.map(([name, part]) => [name, hashFiles(part)]));
    const edition = { folder, hash: hashFiles(files) };
    planned.set(settings, files.length === 0 ? {} : { edition, scriptHashes });
  }
  return planned.get(settings)!;
}

/** @throws Error if the folder no longer has the edition that was planned and checked. */
export function readEdition({ folder, hash }: Edition): ArchiveEntry[] {
  const files = readFolder(folder);
  if (hashFiles(files) === hash) return files;
  throw new Error(
    `The files in ${folder} (handlerFolder) have changed since this deployment was planned. Deploy again.`,
  );
}

/** 12 hexadecimal digits, the same for the files of this machine and for their copy in a volume. */
export function hashFiles(files: readonly ArchiveEntry[]): string {
  const hash = createHash("sha256");
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1));
  for (const { path, content, mode = 0, link } of sorted)
    hash.update(JSON.stringify([path, link ?? mode & 0o777, content.length])).update(content);
  return hash.digest("hex").slice(0, 12);
}

function readFolder(folder: string): ArchiveEntry[] {
  return contextFiles(folder).map((path) => {
    const source = join(folder, path);
    const stats = lstatSync(source);
    if (stats.isSymbolicLink()) {
      // The target may be a file of the image, which is not in the edition's own folder.
      const link = resolve(handlersPath, dirname(path), readlinkSync(source));
      return { path, content: Buffer.alloc(0), link };
    }
    // Members run as other users, whatever the umask of the checkout.
    const isExecutable = (stats.mode & 0o100) !== 0;
    const content = repairScript(readFileSync(source), isExecutable);
    return { path, content, mode: isExecutable ? 0o755 : 0o644 };
  });
}

/** Removes a byte order mark and CRLF, as `RepairScript` in docker/member does for the scripts of an image. */
function repairScript(content: Buffer, isExecutable: boolean): Buffer {
  if (content.includes(0)) return content;
  // Latin-1 keeps every byte.
  const script = content.toString("latin1").replace(/^\xef\xbb\xbf/, "");
  if (!isExecutable && !script.startsWith("#!")) return content;
  const hasCrlf = [script.indexOf("\n"), script.lastIndexOf("\n")].some(
    (end) => script[end - 1] === "\r",
  );
  return Buffer.from(hasCrlf ? script.replaceAll("\r\n", "\n") : script, "latin1");
}
