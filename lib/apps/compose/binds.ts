/** Decides what a bind mount becomes. Only `:ro` proves that an app does not write there, and what is written is never copied. */
import { existsSync, statSync } from "node:fs";
import { extname, join, posix, relative, resolve } from "node:path";
import { contextFiles } from "../../docker/images/buildContext.ts";
import { UserError } from "../../system/errors.ts";
import { filesBelow, isWithin, realPath, sizeOf } from "../../system/localFiles.ts";
import { type Conversion, projectPath, type Service } from "./conversion.ts";
import { field, servicesIn } from "./inputs.ts";
import type { ComposeMount } from "./model.ts";
import { placeOf } from "./sources.ts";

/**
 * - `project`: the whole project or build context, which is mounted for development.
 * - `inImage`: a folder that the image has at the same path.
 * - `inPlace`: a path of the project that stays on the host; see {@link reasonToStay}.
 */
export type BindKind =
  "volume" | "files" | "hostFolder" | "inPlace" | "project" | "inImage" | "missing";

/** Code and configuration. JSON and plain text may just as well be data. */
const authoredFile = new RegExp(
  "/(Caddyfile|(package|composer|tsconfig)[\\w.-]*\\.json)$|" +
    "\\.([cm]?[jt]s|py|rb|php|lua|pl|sh|css|html?|j2|tm?pl|template|conf(ig)?|cnf|cfg|ini|toml|ya?ml|xml|properties|vcl|env|pem|crt|key)$",
  "i",
);

/** Where images look for programs and for the scripts of their first start. */
const programFolder = /^\/(docker-entrypoint[^/]*|(usr\/(local\/)?)?s?bin)(\/|$)/;

export function bindKind(conversion: Conversion, service: Service, mount: ComposeMount): BindKind {
  const { source = "", target } = mount;
  // The Docker host may be another machine, which has neither the project nor this user's home folder.
  if (placeOf(source, conversion) === "host") return "hostFolder";
  if (isProject(conversion, source)) return "project";
  const size = sizeOf(source);
  if (isSpecialFile(source)) return "hostFolder";
  if (size === undefined && extname(source) !== "" && extname(target) !== "") return "missing";
  if (reasonToStay(conversion, source) !== undefined) return "inPlace";
  if (typeof size === "number") return "files";
  const files = contentOf(source);
  if (!files?.length || isWritten(conversion, source)) return "volume";
  return isInImage(service, source, target, files) ? "inImage" : "files";
}

/** Why neither a volume nor a copy can take the place of a path; undefined if one can. */
export function reasonToStay(conversion: Conversion, source: string): string | undefined {
  if (placeOf(source, conversion) === "host") return "it is outside the project";
  if (isSpecialFile(source)) return "a socket or a device cannot be copied";
  const isData = isWritten(conversion, source);
  const other = overlapping(conversion, source).find(
    (other) => other !== source && (isData || isWritten(conversion, other)),
  );
  if (other !== undefined) return `it and ${projectPath(other)} are one piece of data`;
  const [user] =
    Object.entries(conversion.disabled).find(([, { volumes = [] }]) =>
      volumes.some((mount) => mount.source === source),
    ) ?? [];
  if (isData && user !== undefined) return `${user}, which stays with Compose, mounts it too`;
  if (typeof sizeOf(source) === "number")
    return isData ? "the app may write this file (if it does not, add :ro)" : undefined;
  const file = isData
    ? undefined
    : contentOf(source)?.find((file) => needsOwner(join(source, file)));
  return file && `only root could use a copy of its ${file}`;
}

/** The sources of the bind mounts that are a path, contain it or lie in it. Those of the whole project do not count. */
export function overlapping(conversion: Conversion, path: string): string[] {
  const sources = new Set(bindsOf(conversion).map(({ source }) => source!));
  return [...sources].filter((other) => overlap(other, path) && !isProject(conversion, other));
}

/** Whether one of two paths is the other, or contains it. */
export function overlap(first: string, second: string): boolean {
  const [a, b] = [realPath(first) ?? first, realPath(second) ?? second];
  return isWithin(a, b) || isWithin(b, a);
}

/** Whether any service may write through a mount of exactly this source. */
export function isWritten(conversion: Conversion, source: string): boolean {
  const isAuthored = authoredFile.test(source) && typeof sizeOf(source) === "number";
  return bindsOf(conversion).some(
    ({ source: other, target, read_only: isReadOnly }) =>
      other === source &&
      isReadOnly !== true &&
      (!(isAuthored || programFolder.test(target)) || saysWritable(conversion, target)),
  );
}

/** Whether a Compose file has `:rw` or its long form for this path. Compose's output does not tell that from the default. */
function saysWritable({ documents }: Conversion, target: string): boolean {
  return documents
    .flatMap(servicesIn)
    .flatMap((service) => field(service, "volumes") ?? [])
    .some((entry: unknown) =>
      typeof entry === "string"
        ? /:([^:]+?)\/?:(\w+,)*rw(,\w+)*$/.exec(entry)?.[1] === target
        : field(entry, "target") === target && field(entry, "read_only") === false,
    );
}

/** Whether files at this path are static by convention: programs, and the configuration in `/etc`. */
export function isStatic(target: string): boolean {
  return programFolder.test(target) || /^(\/usr\/local)?\/etc\//.test(target);
}

function isSpecialFile(path: string): boolean {
  return sizeOf(path) === undefined && existsSync(path);
}

/** A profile's service counts, since Compose may still run it, for example from cron. */
function bindsOf({ project, disabled }: Conversion): ComposeMount[] {
  const services = Object.values({ ...project.services, ...disabled });
  const mounts = services.flatMap(({ volumes = [] }) => volumes);
  return mounts.filter(({ type }) => type === "bind");
}

/** Whether somebody other than root may read or run a file only as its owner or group. A copy belongs to root. */
function needsOwner(file: string): boolean {
  if (sizeOf(file) === undefined) return false;
  const { mode, uid, gid } = statSync(file);
  const granted = (uid === 0 ? 0 : mode >> 6) | (gid === 0 ? 0 : mode >> 3);
  return (granted & ~mode & 0o5) !== 0;
}

function isProject({ folder, services, oneShots }: Conversion, source: string): boolean {
  const contexts = [...services, ...oneShots].flatMap(({ build }) => build?.context ?? []);
  return [resolve(), folder, ...contexts].some((root) => isWithin(root, source));
}

/** Without the files that only keep a folder in git. Undefined if it cannot be read, like the folder of a database. */
export function contentOf(folder: string): string[] | undefined {
  if (sizeOf(folder) === undefined) return [];
  try {
    return filesBelow(folder).filter((file) => !/(^|\/)\.(keep|git\w+)$/.test(file));
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** The subfolders without any file, relative to a folder that can be read. */
export function emptyFoldersIn(folder: string): string[] {
  const subfolders: string[] = [];
  const files = filesBelow(folder, (subfolder) => {
    subfolders.push(subfolder);
    return false;
  });
  return subfolders.filter((path) => !files.some((file) => file.startsWith(`${path}/`)));
}

/** Whether the Dockerfile copies a local folder to this path. */
export function isCopied({ dockerfile }: Service, source: string, target: string): boolean {
  return (dockerfile?.copies ?? []).some(
    (copy) =>
      isWithin(source, copy.source) &&
      posix.resolve(copy.target, relative(copy.source, source)) === posix.resolve(target),
  );
}

/** Whether the image has all of a folder's files at this path, although `.dockerignore` may exclude some. */
function isInImage(service: Service, source: string, target: string, files: readonly string[]) {
  if (!isCopied(service, source, target)) return false;
  const { context, dockerfile } = service.build!;
  try {
    const sent = new Set(contextFiles(context, dockerfile).map((file) => join(context, file)));
    return files.every((file) => file.endsWith(".pyc") || sent.has(join(source, file)));
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

/** Whether a folder exists, and belongs to a user other than root. */
export function hasOwner(folder: string): boolean {
  return sizeOf(folder) === "folder" && statSync(folder).uid !== 0;
}
