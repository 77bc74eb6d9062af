/** Converts a service's mounts and configs, apart from what becomes a volume. */
import { isTemporary } from "../../docker/mounts.ts";
import { isWithin, sizeOf } from "../../system/localFiles.ts";
import { maxFolderFiles } from "../../settings/program/files.ts";
import {
  type BindKind,
  bindKind,
  contentOf,
  emptyFoldersIn,
  isCopied,
  isStatic,
  isWritten,
  overlapping,
  reasonToStay,
} from "./binds.ts";
import { type Conversion, projectPath, type Service } from "./conversion.ts";
import type { ComposeMount } from "./model.ts";
import { mayCopy, mayMove } from "./sources.ts";

/** `scratch` is an anonymous volume without data. */
type MountKind = BindKind | "tmpfs" | "scratch" | "unsupported";

/** The default policies pass these files of the host if they are read-only. */
const timeZoneFiles = ["/etc/localtime", "/etc/timezone"];

/** Looking at a folder takes long, and the volumes of each service depend on the mounts of all. */
const kinds = new WeakMap<ComposeMount, MountKind>();

export function mountsOf(conversion: Conversion, service: Service, ...wanted: MountKind[]) {
  const { volumes = [] } = service.compose;
  return volumes.filter((mount) => wanted.includes(kindOf(conversion, service, mount)));
}

function kindOf(conversion: Conversion, service: Service, mount: ComposeMount): MountKind {
  if (!kinds.has(mount)) kinds.set(mount, findKind(conversion, service, mount));
  return kinds.get(mount)!;
}

function findKind(conversion: Conversion, service: Service, mount: ComposeMount): MountKind {
  const { type, source, target, volume } = mount;
  if (type === "tmpfs") return "tmpfs";
  if (type === "bind") return bindKind(conversion, service, mount);
  if (type !== "volume" || volume?.subpath !== undefined) return "unsupported";
  return source === undefined && isScratch(target) ? "scratch" : "volume";
}

/** Whether an anonymous volume has no data. One for dependencies only keeps a mounted project from hiding them. */
export function isScratch(target: string): boolean {
  return /\/(node_modules|vendor|\.?venv|\.next)\/?$/.test(target) || isTemporary(target);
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
    if (kind === "hostFolder" || (kind === "inPlace" && mayMove(conversion, service, source)))
      converted.hostFolders[target] = hostFolder(conversion, service, mount);
    if (kind === "tmpfs") converted.tmpfs[target] = tmpfsOptions(mount);
    if (kind === "project" || kind === "inImage") reportSourceCode(conversion, service, mount);
    if (mount.volume?.nocopy === true)
      note(`volumes: ${target} starts with what the image has there: nocopy is left out.`);
    if (kind === "scratch")
      note(`volumes: ${target} is left out: each container starts with what its image has there.`);
    if (kind === "missing")
      requireDecision(
        `volumes: ${target} is left out: ${projectPath(source)} does not exist. Create it, and import again.`,
      );
    if (kind === "unsupported")
      requireDecision(
        `volumes: ${target} is left out: this kind of mount has no equivalent. Mount a whole volume.`,
      );
  }
  for (const { source, target = `/${source}` } of compose.configs ?? []) {
    const { file } = conversion.project.configs?.[source] ?? {};
    if (file === undefined)
      requireDecision(`configs: ${source} is left out: save it as a file, and add that to files.`);
    else if (mayFreeze(conversion, service, "configs", file))
      converted.files[target] = projectPath(file);
  }
  return converted;
}

/** As {@link mayCopy}, for an entry of `configs` or `secrets`, which Compose mounts. Reports a file that is written. */
export function mayFreeze(conversion: Conversion, service: Service, key: string, file: string) {
  if (overlapping(conversion, file).some((source) => isWritten(conversion, source))) {
    service.requireDecision(
      `${key}: ${projectPath(file)} is copied, although a service may write it. If one does, mount it in volumes, and import again.`,
    );
  } else if (key === "configs") {
    service.note(`${key}: are copies. Changes on the host need a deployment.`);
  }
  return mayCopy(conversion, service, key, file);
}

/** The mounts and configs of a service that become `files` below a folder of its container. */
export function copiesBelow(conversion: Conversion, service: Service, folder: string) {
  const ofConfigs = (service.compose.configs ?? []).flatMap(({ source, target = `/${source}` }) => {
    const { file } = conversion.project.configs?.[source] ?? {};
    return file === undefined ? [] : { type: "bind", source: file, target };
  });
  return [...mountsOf(conversion, service, "files"), ...ofConfigs]
    .filter(({ target }) => isWithin(target, folder))
    .map((mount): ComposeMount => ({ ...mount, read_only: true }));
}

/** How to mount the host's path in place of an entry of the app's settings. */
export function replacementAdvice(app: Service, setting: string, key: string, mount: ComposeMount) {
  return `replace \`${key}\` in groups.${app.group}.app.${setting} by ${hostFolderEntry(mount)} in hostFolders`;
}

function hostFolderEntry({ source = "", target, read_only: isReadOnly }: ComposeMount): string {
  return `\`${JSON.stringify(target)}: ${JSON.stringify(source + (isReadOnly ? ":ro" : ""))}\``;
}

export function writtenHostFolders(conversion: Conversion, service: Service): ComposeMount[] {
  return mountsOf(conversion, service, "hostFolder", "inPlace").filter(
    (mount) => mount.read_only !== true && !timeZoneFiles.includes(mount.source!),
  );
}

/** Whether any of these services becomes an app with data; see `dataAmong`. */
export function hasData(conversion: Conversion, services = conversion.services): boolean {
  const foldersOf = (service: Service) => {
    const volumes = mountsOf(conversion, service, "volume");
    const mounts = [...volumes, ...writtenHostFolders(conversion, service)];
    return [...mounts.map(({ target }) => target), ...(service.image.volumes ?? [])];
  };
  return !services.flatMap(foldersOf).every(isTemporary);
}

function reportSourceCode(conversion: Conversion, service: Service, mount: ComposeMount): void {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  const hasCopy = isCopied(service, source, target);
  const own = service.compose.volumes!.map(({ source }) => source);
  const shared = overlapping(conversion, source).filter(
    (other) =>
      !own.includes(other) &&
      (isWritten(conversion, other) || (!isReadOnly && sizeOf(other) === "folder")),
  );
  const sentences = [
    `volumes: ${target} is left out: it mounts source code (${projectPath(source)}).`,
    hasCopy ? "The image has a copy." : `Make sure that the image has that code at ${target}.`,
    !isReadOnly &&
      "What the app writes there, such as uploads or SQLite's file, is lost with the next deployment. Mount those paths on " +
        "their own, or else add :ro, and import again.",
    shared.length > 0 &&
      `It no longer shares ${shared.map(projectPath).join(", ")} with other services, unless you mount that too.`,
  ];
  const isSafe = hasCopy && isReadOnly && shared.length === 0;
  (isSafe ? service.note : service.requireDecision)(sentences.filter(Boolean).join(" "));
}

/** Whether a mount becomes an entry of `files`. Reports what differs. */
function copyFiles(conversion: Conversion, service: Service, mount: ComposeMount): boolean {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  const isFolder = sizeOf(source) === "folder";
  if (isFolder && contentOf(source)!.length > maxFolderFiles) {
    service.requireDecision(
      `volumes: ${target} is left out: ${projectPath(source)} has more than ${maxFolderFiles} files. Copy it into an image, or add ${hostFolderEntry(mount)} to groups.${service.group}.app.hostFolders and relax the policy no-host-folders.`,
    );
    return false;
  }
  if (!mayCopy(conversion, service, "volumes", source)) return false;
  const copy = `${target} is a copy of ${projectPath(source)}${isFolder ? ", added to what the image has there" : ""}.`;
  // An app that keeps data may also keep its settings in such a file, as installers do with config.php.
  if (!isReadOnly && !isStatic(target) && hasData(conversion)) {
    service.requireDecision(
      `volumes: ${copy} What the app writes there is lost. Add :rw if it writes, or else :ro, and import again.`,
    );
  } else {
    service.note(`volumes: ${copy} Changes on the host need a deployment, and the app's are lost.`);
  }
  const empty = isFolder ? emptyFoldersIn(source) : [];
  if (empty.length > 0) {
    service.note(
      `volumes: ${target} lacks the empty folders ${empty.join(", ")}. If the app needs one, put a file into it.`,
    );
  }
  return true;
}

function hostFolder(
  conversion: Conversion,
  { note, requireDecision }: Service,
  mount: ComposeMount,
): string {
  const { source = "", target, read_only: isReadOnly = false } = mount;
  if (timeZoneFiles.includes(source)) {
    note(`volumes: ${target} is ${source} of the Docker host, read-only. It has to exist there.`);
    return `${source}:ro`;
  }
  if ((mount.bind?.selinux ?? mount.bind?.propagation) !== undefined)
    requireDecision(
      `volumes: ${target} has no SELinux label and no propagation. Check that the app can use it.`,
    );
  const reason = reasonToStay(conversion, source)!;
  requireDecision(`volumes: ${target} is ${source} of the Docker host, since ${reason}.`);
  requireDecision(
    "volumes: hostFolders have to exist on the Docker host, and preview fails until you relax the policy no-host-folders.",
  );
  return `${source}${isReadOnly ? ":ro" : ""}`;
}

function tmpfsOptions({ tmpfs: { size, mode } = {}, read_only: isReadOnly }: ComposeMount): string {
  return [isReadOnly && "ro", size && `size=${size}`, mode && `mode=${mode.toString(8)}`]
    .filter(Boolean)
    .join(",");
}
