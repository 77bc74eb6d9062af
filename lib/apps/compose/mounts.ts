/** Converts a service's volumes, bind mounts and configs. */
import { homedir } from "node:os";
import { basename, extname, resolve } from "node:path";
import { filesBelow, sizeOf } from "../../host/localFiles.ts";
import {
  type Conversion,
  isInside,
  projectPath,
  type Service,
  uniqueName,
  type WrittenApp,
} from "./conversion.ts";
import type { ComposeMount } from "./model.ts";

/** What a mount becomes. Source code and anonymous volumes become nothing. */
type MountKind =
  "volume" | "files" | "hostFolder" | "tmpfs" | "source" | "anonymous" | "missing" | "unsupported";

/** Where images expect configuration or code, and not data that they write. */
const configurationFolder = /^\/(etc|usr|docker-entrypoint[^/]*|var\/www)(\/|$)/;

/** Where databases keep files that only one process may have open. */
const databaseFolder = /^\/(var\/lib|data|bitnami)(\/|$)/;

function kindOf(
  { type, source, target, read_only: isReadOnly, volume }: ComposeMount,
  { compose }: Service,
): MountKind {
  if (type === "tmpfs") return "tmpfs";
  if (source === undefined) return "anonymous";
  if (type === "volume" && volume?.subpath === undefined) return "volume";
  if (type !== "bind") return "unsupported";
  const size = sizeOf(source);
  const hasFiles = size === "folder" && hasContent(source);
  const context = compose.build?.context;
  const isCode = context !== undefined && (isInside(source, context) || isInside(context, source));
  if (source === resolve() || (isCode && hasFiles)) return "source";
  // The Docker host may be another machine, which does not have this user's home folder.
  if (![resolve(), homedir()].some((folder) => isInside(source, folder))) return "hostFolder";
  if (typeof size === "number") return "files";
  if (size === undefined && extname(source) !== "" && extname(target) !== "") return "missing";
  return hasFiles && (isReadOnly === true || configurationFolder.test(target)) ? "files" : "volume";
}

function hasContent(folder: string): boolean {
  try {
    return filesBelow(folder).some((file) => !/(^|\/)\.(git)?keep$/.test(file));
  } catch {
    // A database's folder, which only its own user may read.
    return false;
  }
}

/** The names of the volumes in the stack, by their sources in Compose. */
function volumeNames({ services }: Conversion): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  for (const { type, source = "" } of services.flatMap(volumesOf)) {
    const taken = new Set(names.values());
    const isUsable =
      type === "volume" && /^[a-z][a-z0-9_-]{0,30}$/.test(source) && !taken.has(source);
    if (!names.has(source))
      names.set(source, isUsable ? source : uniqueName(basename(source), 31, taken));
  }
  return names;
}

function volumesOf(service: Service): ComposeMount[] {
  return (service.compose.volumes ?? []).filter((mount) => kindOf(mount, service) === "volume");
}

export interface ConvertedMounts {
  readonly app: WrittenApp;
  /** The options of tmpfs mounts, by path. */
  readonly tmpfs: Readonly<Record<string, string>>;
}

/** @param count the number of the service's instances. */
export function convertMounts(
  conversion: Conversion,
  service: Service,
  count: number,
): ConvertedMounts {
  const { compose, note } = service;
  const map = (): Record<string, string> => ({});
  const [files, hostFolders, tmpfs] = [map(), map(), map()];
  for (const mount of compose.volumes ?? []) {
    const { source = "", target, read_only: isReadOnly = false } = mount;
    const kind = kindOf(mount, service);
    if (kind === "files") files[target] = projectPath(source);
    if (kind === "hostFolder") hostFolders[target] = `${source}${isReadOnly ? ":ro" : ""}`;
    if (kind === "tmpfs") tmpfs[target] = "";
    const text = mountNotes[kind];
    if (text !== undefined && !(kind === "files" && isReadOnly))
      note("volumes", `${target} ${text}`);
  }
  for (const { source, target = `/${source}` } of compose.configs ?? []) {
    const { file } = conversion.project.configs?.[source] ?? {};
    if (file === undefined)
      note("configs", `${source} is left out: save it as a file, and add that to files.`);
    else files[target] = projectPath(file);
  }
  const { volumes, sharedVolumes } = convertVolumes(conversion, service, count);
  // Compose never runs the old and the new container together, and a database must not.
  const stopFirst =
    Object.values(sharedVolumes).some((path) => databaseFolder.test(path)) ||
    Object.values(hostFolders).some((source) => !source.endsWith(":ro"));
  if (!stopFirst && Object.keys(sharedVolumes).length > 0) {
    note(
      "volumes",
      "during a release, old and new containers use the shared volumes together. If they must not, set stopFirst.",
    );
  }
  return {
    app: { files, volumes, sharedVolumes, hostFolders, stopFirst: stopFirst || undefined },
    tmpfs,
  };
}

const mountNotes: Partial<Record<MountKind, string>> = {
  source: "is left out: it mounts source code for development. The image has to contain the code.",
  anonymous:
    "is left out: it is an anonymous volume. If its data has to persist, add it to volumes.",
  missing: "is left out: the mounted file does not exist. Create it, and add it to files.",
  unsupported: "is left out: this kind of mount has no equivalent.",
  files: "is copied into each new container, so what the app writes there does not persist.",
  hostFolder:
    "is a path on the Docker host and has to exist there. The policy no-host-folders refuses it unless you relax it.",
};

/** A volume that several containers use belongs to a service that writes to it, preferably one with ports. */
function convertVolumes(conversion: Conversion, service: Service, count: number) {
  const names = volumeNames(conversion);
  const volumes: Record<string, string> = {};
  const sharedVolumes: Record<string, string> = {};
  for (const { type, source = "", target, read_only: isReadOnly } of volumesOf(service)) {
    const mountsIn = (other: Service) =>
      volumesOf(other).filter((mount) => mount.source === source);
    const users = conversion.services.filter((other) => mountsIn(other).length > 0);
    const writers = users.filter((user) =>
      mountsIn(user).some((mount) => mount.read_only !== true),
    );
    const owner = writers.find(({ compose }) => compose.ports) ?? writers[0] ?? users[0]!;
    const name = names.get(source)!;
    const key = owner === service ? name : `${owner.group}/${name}`;
    const setting = users.length > 1 || count > 1 ? sharedVolumes : volumes;
    if (Object.hasOwn(setting, key)) {
      service.note(
        "volumes",
        `${target} is left out: a volume is mounted once, and this one is at ${setting[key]!}.`,
      );
      continue;
    }
    setting[key] = target;
    if (isReadOnly === true)
      service.note("volumes", `${target} is writable: volumes cannot be mounted read-only.`);
    if (owner !== service) continue;
    const {
      name: engineName = source,
      driver,
      driver_opts: options,
    } = conversion.project.volumes?.[source] ?? {};
    const origin = type === "bind" ? projectPath(source) : `the volume ${engineName}`;
    const isPlain = (driver ?? "local") === "local" && options === undefined;
    service.note(
      "volumes",
      `${target} is a new, empty volume${isPlain ? "" : " without the driver and its options"}. Data in ${origin} is not copied.`,
    );
  }
  return { volumes, sharedVolumes };
}
