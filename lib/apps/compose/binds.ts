/**
 * Decides what a bind mount is for. Only `:ro` proves that an app does not write there, so a writable mount that does not
 * become a volume is reported.
 */
import { existsSync, statSync } from "node:fs";
import { basename, extname, join, posix, relative, resolve } from "node:path";
import { contextFiles } from "../../docker/images/buildContext.ts";
import { UserError } from "../../host/errors.ts";
import { filesBelow, sizeOf } from "../../host/localFiles.ts";
import { isWithin } from "../../host/secretFiles.ts";
import type { Conversion, Service } from "./conversion.ts";
import type { ComposeMount } from "./model.ts";
import { placeOf } from "./sources.ts";

/**
 * - `project`: the whole project or build context, which is mounted for development.
 * - `inImage`: a folder that the image has at the same path.
 */
export type BindKind = "volume" | "files" | "hostFolder" | "project" | "inImage" | "missing";

/** Code, templates, configuration and what a web server serves with them. JSON and plain text may just as well be data. */
const authoredFile = new RegExp(
  "(^|/)(Dockerfile|Caddyfile|Gemfile|Makefile|LICENSE|(package|composer|tsconfig)[\\w.-]*\\.json)$|" +
    "\\.([cm]?[jt]sx?|vue|svelte|pyc?|rb|ru|erb|php|go|rs|java|kt|cs|exs?|lua|pl|sh|s?css|less|html?|twig|j2|hbs|ejs|tm?pl|" +
    "template|conf(ig)?|cnf|cfg|ini|toml|ya?ml|xml|properties|vcl|lock|md|svg|ico|woff2?|map|env|pem|crt|key)$",
  "i",
);

/** The usual names of what apps write. */
const dataName =
  /(^|[/_.-])(uploads?|media|data|storage|files|attachments|backups?|dumps?|logs?|db|sqlite3?|wp-content)($|\/)/i;

/** Files that apps write even among their configuration, such as `acme.json`. */
const writtenFile = /\.(json|db|sqlite3?|log)$/i;

/** Where images only read. */
const readPlace =
  /^\/(docker-entrypoint[^/]*|usr\/(local\/)?(etc|bin|share\/nginx)|etc\/(nginx|apache2|caddy|haproxy|mysql|php|postgresql|prometheus|ssl))(\/|$)/;

export function bindKind(conversion: Conversion, service: Service, mount: ComposeMount): BindKind {
  const { source = "", target } = mount;
  // The Docker host may be another machine, which has neither the project nor this user's home folder.
  if (placeOf(source, conversion) === "host") return "hostFolder";
  if (isProject(conversion, source)) return "project";
  const size = sizeOf(source);
  if (typeof size === "number") return "files";
  // A socket or a device cannot be copied.
  if (size === undefined && existsSync(source)) return "hostFolder";
  if (size === undefined && extname(source) !== "" && extname(target) !== "") return "missing";
  const all = [...conversion.services, ...conversion.oneShots];
  const mounts = all.flatMap(({ compose }) => compose.volumes ?? []);
  // Whoever only reads a folder must see what another service writes there.
  const writable = mounts.filter((other) => other.source === source && mayWrite(other));
  const files = contentOf(source);
  const isData = !files?.length || (writable.length > 0 && !isAuthored(source, files));
  if (isData) return "volume";
  return isInImage(service, source, target, files) ? "inImage" : "files";
}

/** Whether an app may well write to a mount. */
export function mayWrite({ source = "", target, read_only: isReadOnly }: ComposeMount): boolean {
  if (isReadOnly === true) return false;
  if (typeof sizeOf(source) === "number") {
    const isReadOnlyPlace = readPlace.test(target) || /^\/(etc|s?bin)\//.test(target);
    return writtenFile.test(source) || (!authoredFile.test(source) && !isReadOnlyPlace);
  }
  // The scripts that fill a new database are often in a folder named like data.
  if (target.startsWith("/docker-entrypoint")) return false;
  return !readPlace.test(target) || dataName.test(basename(source));
}

function isProject({ folder, services, oneShots }: Conversion, source: string): boolean {
  const contexts = [...services, ...oneShots].flatMap(({ build }) => build?.context ?? []);
  return [resolve(), folder, ...contexts].some((root) => isWithin(root, source));
}

function isAuthored(folder: string, files: readonly string[]): boolean {
  const isCode = (file: string) => authoredFile.test(file);
  return !dataName.test(basename(folder)) && files.every(isCode);
}

/** Whether a folder has files that somebody wrote, and expects to be deployed when they change. */
export function hasAuthoredFiles(folder: string): boolean {
  return contentOf(folder)?.some((file) => authoredFile.test(file)) ?? false;
}

/** The entries at the top of a folder that look like data. */
export function dataIn(folder: string): string[] {
  const skips = (subfolder: string) => /(^|\/)(\.[^/]*|node_modules|vendor|venv)$/.test(subfolder);
  const files = contentOf(folder, skips) ?? [];
  const data = files.filter((file) => dataName.test(file) && !authoredFile.test(file));
  return [...new Set(data.map((file) => file.split("/")[0]!))];
}

/** Without the files that only keep a folder in git. Undefined if it cannot be read, like the folder of a database. */
export function contentOf(
  folder: string,
  skips?: (subfolder: string) => boolean,
): string[] | undefined {
  if (sizeOf(folder) === undefined) return [];
  try {
    return filesBelow(folder, skips).filter((file) => !/(^|\/)\.(keep|git\w+)$/.test(file));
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
