/** Converts a service's mounts and configs, apart from what becomes a volume. */
import { join } from "node:path";
import { isTemporary } from "../../docker/mounts.ts";
import { readText, sizeOf } from "../../host/localFiles.ts";
import { maxFolderFiles } from "../../settings/files.ts";
import { isAtOrBelow } from "../../settings/strings.ts";
import {
  type BindKind,
  bindKind,
  contentOf,
  dataIn,
  emptyFoldersIn,
  isCopied,
  mayWrite,
} from "./binds.ts";
import { type Conversion, projectPath, type Service } from "./conversion.ts";
import type { ComposeMount } from "./model.ts";
import { mayCopy, placeOf } from "./sources.ts";

/** `scratch` is an anonymous volume without data. */
type MountKind = BindKind | "tmpfs" | "scratch" | "unsupported";

/** The default policies pass these files of the host if they are read-only. */
const timeZoneFiles = ["/etc/localtime", "/etc/timezone"];

/** Looking at a folder takes long, and the volumes of each service depend on the mounts of all. */
const kinds = new WeakMap<ComposeMount, MountKind>();

export function kindOf(conversion: Conversion, service: Service, mount: ComposeMount): MountKind {
  if (!kinds.has(mount)) kinds.set(mount, findKind(conversion, service, mount));
  return kinds.get(mount)!;
}

function findKind(conversion: Conversion, service: Service, mount: ComposeMount): MountKind {
  const { type, source, target, volume } = mount;
  if (type === "tmpfs") return "tmpfs";
  if (type === "bind") return bindKind(conversion, service, mount);
  if (type !== "volume" || volume?.subpath !== undefined) return "unsupported";
  // Such a volume only keeps a mounted project from hiding what the image has installed.
  const isDependencies = /\/(node_modules|vendor|\.?venv|\.next)\/?$/.test(target);
  return source === undefined && (isDependencies || isTemporary(target)) ? "scratch" : "volume";
}

export interface ConvertedMounts {
  readonly files: Record<string, string>;
  readonly hostFolders: Record<string, string>;
  /** The options of tmpfs mounts, by path. */
  readonly tmpfs: Record<string, string>;
}

export function convertMounts(conversion: Conversion, service: Service): ConvertedMounts {
  const { compose, note, requireDecision } = service;
  const converted: ConvertedMounts = { files: {}, hostFolders: {}, tmpfs: {} };
  for (const mount of compose.volumes ?? []) {
    const { source = "", target } = mount;
    const kind = kindOf(conversion, service, mount);
    if (kind === "files" && copyFiles(conversion, service, mount))
      converted.files[target] = projectPath(source);
    if (kind === "hostFolder") converted.hostFolders[target] = hostFolder(service, mount);
    if (kind === "tmpfs") converted.tmpfs[target] = tmpfsOptions(mount);
    if (kind === "project" || kind === "inImage") reportSourceCode(conversion, service, mount);
    if (mount.volume?.nocopy === true)
      note("volumes", `${target} starts with what the image has there: nocopy is left out.`);
    if (kind === "scratch")
      note(
        "volumes",
        `${target} is left out: each container starts with what its image has there.`,
      );
    if (kind === "missing") {
      const path = projectPath(source);
      requireDecision(
        "volumes",
        `${target} is left out: ${path} does not exist. Create it, and import again.`,
      );
    }
    if (kind === "unsupported")
      requireDecision(
        "volumes",
        `${target} is left out: this kind of mount has no equivalent. Mount a whole volume.`,
      );
  }
  for (const { source, target = `/${source}` } of compose.configs ?? []) {
    const { file } = conversion.project.configs?.[source] ?? {};
    if (file === undefined)
      requireDecision(
        "configs",
        `${source} is left out: save it as a file, and add that to files.`,
      );
    else if (mayCopy(conversion, service, "configs", file))
      converted.files[target] = projectPath(file);
  }
  return converted;
}

export function writesToHost(conversion: Conversion, service: Service): boolean {
  return (service.compose.volumes ?? []).some(
    (mount) =>
      kindOf(conversion, service, mount) === "hostFolder" &&
      mount.read_only !== true &&
      !timeZoneFiles.includes(mount.source!),
  );
}

function writeAdvice(target: string): string {
  return (
    `What the app writes to ${target} is lost with the next deployment. If it writes there, put that data into a folder of ` +
    "volumes. If it does not, add :ro in the Compose file to say so."
  );
}

function reportSourceCode(conversion: Conversion, service: Service, mount: ComposeMount): void {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  const hasCopy = isCopied(service, source, target);
  const others = (service.compose.volumes ?? []).filter((other) => other !== mount);
  const data = (placeOf(source, conversion) === "project" ? dataIn(source) : []).filter(
    (entry) => !others.some((other) => isAtOrBelow(other.target, `${target}/${entry}`)),
  );
  const sentences = [
    `${target} is left out: it mounts source code (${projectPath(source)}).`,
    hasCopy ? "The image has a copy." : `Make sure that the image has that code at ${target}.`,
    !isReadOnly && writeAdvice(target),
    !isReadOnly && data.length > 0 && `These look like data: ${data.join(", ")}.`,
  ];
  const report = hasCopy && isReadOnly ? service.note : service.requireDecision;
  report("volumes", sentences.filter(Boolean).join(" "));
}

/** Whether a mount becomes an entry of `files`. Reports what differs. */
function copyFiles(conversion: Conversion, service: Service, mount: ComposeMount): boolean {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  const isFolder = sizeOf(source) === "folder";
  const files = isFolder ? contentOf(source)!.map((file) => join(source, file)) : [source];
  if (files.length > maxFolderFiles) {
    service.requireDecision(
      "volumes",
      `${target} is left out: ${projectPath(source)} has more than ${maxFolderFiles} files. Copy it into an image, or add it to hostFolders.`,
    );
    return false;
  }
  if (!mayCopy(conversion, service, "volumes", source)) return false;
  const copy = `${target} is a copy of ${projectPath(source)}`;
  const overlay = isFolder ? ", added to what the image has there" : "";
  if (mayWrite(mount))
    service.requireDecision("volumes", `${copy}${overlay}. ${writeAdvice(target)}`);
  else if (isFolder || !isReadOnly)
    service.note(
      "volumes",
      `${copy}${overlay}. Only root may change it, and changes do not persist.`,
    );
  const empty = isFolder ? emptyFoldersIn(source) : [];
  if (empty.length > 0) {
    service.note(
      "volumes",
      `${target} lacks the empty folders ${empty.join(", ")}. If the app needs one, put a file into it.`,
    );
  }
  const exposed = files.find((file) => conversion.secrets.occursIn(readText(file) ?? ""));
  if (exposed !== undefined) {
    service.requireDecision(
      "volumes",
      `${projectPath(exposed)} has a password or a key, and the state stores files unencrypted. Move it to secrets.`,
    );
  }
  return true;
}

function hostFolder({ note, requireDecision }: Service, mount: ComposeMount): string {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  if (timeZoneFiles.includes(source)) {
    note("volumes", `${target} is ${source} of the Docker host, read-only. It has to exist there.`);
    return `${source}:ro`;
  }
  if ((mount.bind?.selinux ?? mount.bind?.propagation) !== undefined)
    requireDecision(
      "volumes",
      `${target} has no SELinux label and no propagation. Check that the app can use it.`,
    );
  requireDecision(
    "volumes",
    `${target} is ${source} of the Docker host, outside the project, and has to exist there. To allow it, relax the policy no-host-folders.`,
  );
  return `${source}${isReadOnly ? ":ro" : ""}`;
}

function tmpfsOptions({ tmpfs: { size, mode } = {}, read_only: isReadOnly }: ComposeMount): string {
  return [isReadOnly && "ro", size && `size=${size}`, mode && `mode=${mode.toString(8)}`]
    .filter(Boolean)
    .join(",");
}
