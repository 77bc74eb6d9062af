/** Converts the mounts that hold data to volumes, and says how their data gets there. */
import { basename, posix } from "node:path";
import { isTemporary } from "../../docker/mounts.ts";
import { sizeOf } from "../../host/localFiles.ts";
import { isWithin } from "../../host/secretFiles.ts";
import { joinerName, namesOf, project as pulumiProject } from "../../naming/names.ts";
import { imageVolumeName } from "../../cluster/data/groupVolumes.ts";
import { contentOf, hasOwner } from "./binds.ts";
import { best, type Conversion, projectPath, type Service, uniqueName } from "./conversion.ts";
import type { DataMove } from "./dataMoves.ts";
import { databasePort, pullAdvice } from "./images.ts";
import { type ComposeMount, countOf, volumeNameOf } from "./model.ts";
import { kindOf, writtenHostFolders } from "./mounts.ts";
import { mayMove } from "./sources.ts";

/** Where well-known databases keep their files. */
const databaseFolder = /^\/(var\/lib\/(postgres|mysql|mongo|redis|clickhouse)|data\/db|bitnami)/;

interface Use {
  readonly service: Service;
  readonly mount: ComposeMount;
}

/** A volume or a folder in Compose, and the volume that takes its place. */
export interface Volume {
  readonly name: string;
  /** The use by the group that the volume belongs to. */
  readonly owner: Use;
  readonly uses: readonly Use[];
  readonly isShared: boolean;
}

export function planVolumes(conversion: Conversion): Volume[] {
  const { services, oneShots } = conversion;
  const uses = [...services, ...oneShots].flatMap((service) =>
    (service.compose.volumes ?? [])
      .filter((mount) => kindOf(conversion, service, mount) === "volume")
      .map((mount): Use => ({ service, mount })),
  );
  const taken = new Set<string>();
  const bySource = Map.groupBy(uses, ({ mount }) => mount.source ?? mount);
  return [...bySource.values()].flatMap((uses) => {
    const owner = best(
      uses.filter(({ service }) => services.includes(service)),
      ({ service, mount }) => [
        countOf(service.compose) === 0,
        mount.read_only === true,
        databasePort(service) === undefined,
        !databaseFolder.test(mount.target),
        // A database waits for nothing, unlike an app that mounts its files at the same path.
        databaseFolder.test(mount.target) && service.compose.depends_on !== undefined,
        service.compose.ports === undefined,
      ],
    );
    if (owner === undefined) return [];
    const { source, target } = owner.mount;
    const wanted = basename(source ?? target);
    const isUsable = /^[a-z][a-z0-9_-]{0,30}$/.test(wanted) && !taken.has(wanted);
    const name = isUsable ? wanted : uniqueName(wanted, 31, taken);
    taken.add(name);
    // A release command gets only shared volumes. An anonymous volume belongs to a single container.
    const hasOthers = uses.some(({ service }) => service !== owner.service);
    const isShared = hasOthers || (source !== undefined && countOf(owner.service.compose) > 1);
    return { name, owner, uses, isShared };
  });
}

export function convertVolumes(all: readonly Volume[], service: Service) {
  const { note, requireDecision } = service;
  const volumes: Record<string, string> = {};
  const sharedVolumes: Record<string, string> = {};
  for (const { name, owner, uses, isShared } of all) {
    const [first, ...others] = uses.filter((use) => use.service === service);
    if (first === undefined) continue;
    const { target, read_only: isReadOnly } = owner.service === service ? owner.mount : first.mount;
    const key = owner.service === service ? name : `${owner.service.group}/${name}`;
    (isShared ? sharedVolumes : volumes)[key] = target;
    if (isReadOnly === true)
      note("volumes", `${target} is writable: volumes cannot be mounted read-only.`);
    for (const { mount } of [first, ...others].filter(({ mount }) => mount.target !== target))
      requireDecision(
        "volumes",
        `${mount.target} is left out: a volume is mounted once. Use ${target}.`,
      );
  }
  return { volumes, sharedVolumes };
}

/**
 * Compose never runs two versions of a service together, and nothing shows whether an app's files can bear that. Replicas
 * gain nothing from `stopFirst`, which replaces them in turn. An app with volumes of its own stops first anyway.
 */
export function stopsFirst(
  conversion: Conversion,
  volumes: readonly Volume[],
  service: Service,
): boolean {
  const shared = volumes
    .flatMap(({ uses, isShared }) => (isShared ? uses : []))
    .flatMap((use) => (use.service === service && !use.mount.read_only ? use.mount : []));
  const written = [...shared, ...writtenHostFolders(conversion, service)];
  if (written.length === 0) return false;
  if (countOf(service.compose) <= 1) return true;
  service.note(
    "volumes",
    `old and new replicas write to ${written.map(({ target }) => target).join(", ")} together in a release, even with stopFirst. ` +
      "Stop the stack before a version that migrates those files.",
  );
  return false;
}

/** How to take along the data that the stack would start without. What is empty now may fill until Compose stops. */
export function planMoves(conversion: Conversion, volumes: readonly Volume[]): DataMove[] {
  const { prefix } = namesOf(pulumiProject, conversion.stack);
  const declared = volumes.flatMap((volume) => {
    const { service, mount } = volume.owner;
    const nameFor = (index: number) => `${joinerName(prefix, service.group, index)}-${volume.name}`;
    const to = nameFor(volume.isShared ? 0 : 1);
    if (mount.source === undefined)
      return anonymousMoves(conversion, service, mount.target, nameFor);
    if (isInUse(conversion, to)) return [];
    if (mount.type === "volume") return volumeMove(conversion, volume.owner, to);
    if (!mayMove(conversion, service, mount.source, "starts with an empty volume")) return [];
    // Only a container could still fill an empty folder.
    const isUnused =
      conversion.engine?.containers.length === 0 && contentOf(mount.source)?.length === 0;
    reportFolder(conversion, volume, isUnused);
    const move = folderMove(volume.owner, to);
    return isUnused && !move.needsPlaceholder ? { ...move, isMissing: true } : move;
  });
  const ofImages = conversion.services.flatMap((service) =>
    imageFolders(service).flatMap((folder) =>
      anonymousMoves(conversion, service, folder, (index) =>
        imageVolumeName(joinerName(prefix, service.group, index), folder),
      ),
    ),
  );
  return [...declared, ...ofImages];
}

/** Whether a running stack has this volume already, so that it is too late to copy data into it. */
function isInUse({ isDeployed, engine }: Conversion, volume: string): boolean {
  return isDeployed && engine?.volumes.has(volume) === true;
}

/**
 * Reports a source that the Docker engine lacks.
 *
 * @param exists undefined if that is unknown.
 */
function checked(
  move: DataMove,
  { note }: Service,
  origin: string,
  exists: boolean | undefined,
): DataMove {
  if (exists !== false) return move;
  note("volumes", `${origin} does not exist here, so its copy command fails.`);
  return { ...move, isMissing: true };
}

function volumeMove(
  { project, engine }: Conversion,
  { service, mount }: Use,
  to: string,
): DataMove {
  const { source = "", target } = mount;
  const volume = project.volumes?.[source] ?? {};
  const { driver = "local", driver_opts: options } = volume;
  const name = volumeNameOf(project, source);
  if (driver !== "local" || options !== undefined || volume.external === true) {
    service.requireDecision(
      "volumes",
      `${target} is a plain local volume, unlike ${name}, which is external or has a driver or options. To keep the data where it is, create ${to} with those options yourself.`,
    );
  }
  return checked({ from: name, to }, service, `the volume ${name}`, engine?.volumes.has(name));
}

function folderMove({ service, mount: { source = "" } }: Use, to: string): DataMove {
  const isRoot = /^(|root|0)(:|$)/.test(service.compose.user ?? service.image.user ?? "");
  // A database refuses to initialize a folder that has any file.
  const needsPlaceholder = !isRoot && hasOwner(source) && databasePort(service) === undefined;
  const move = { from: source, to, ...(needsPlaceholder && { needsPlaceholder }) };
  return checked(move, service, projectPath(source), sizeOf(source) !== undefined);
}

/** Somebody on the host may use any folder, except that in which a database keeps its own files. */
function reportFolder(conversion: Conversion, { owner, uses }: Volume, isUnused: boolean): void {
  const { service, mount } = owner;
  const { source = "", target } = mount;
  const subject = `${projectPath(source)} becomes a volume`;
  const hasFiles = contentOf(source)?.length !== 0;
  if (databaseFolder.test(target) || (target === "/data" && databasePort(service) !== undefined)) {
    service.note("volumes", `${subject}, and the folder is no longer updated.`);
  } else {
    const setting = `hostFolders: ${JSON.stringify({ [target]: source })}`;
    const others = uses.some((use) => use.service !== service)
      ? ", and likewise in the other apps"
      : "";
    (isUnused ? service.warn : service.requireDecision)(
      "volumes",
      `${subject}. If you add or fetch files on the host, replace it with ${setting}${others}.` +
        (hasFiles ? " If the app only reads it, add :ro and import again." : ""),
    );
  }
  const isInContext = ({ build }: Service) =>
    build !== undefined && isWithin(source, build.context);
  if (conversion.services.some(isInContext) && hasFiles)
    service.note(
      "volumes",
      `${projectPath(source)} is in a build context. Exclude its data in .dockerignore.`,
    );
}

/** The folders for which Compose creates an anonymous volume because the image declares one. */
function imageFolders(service: Service): string[] {
  const { volumes: mounts = [], tmpfs = [] } = service.compose;
  const { volumes } = service.image;
  if (volumes === undefined && mounts.length === 0 && databasePort(service) !== undefined) {
    service.requireDecision(
      "volumes",
      `the database has no volume, so its data is in an anonymous one, and is not copied. ${pullAdvice} for the commands that copy it.`,
    );
  }
  const mounted = [...mounts.map(({ target }) => target), ...(tmpfs as string[])].map((path) =>
    posix.resolve(path.split(":")[0]!),
  );
  return (volumes ?? []).filter(
    (path) => !isTemporary(path) && !mounted.includes(posix.resolve(path)),
  );
}

/** Compose keeps an anonymous volume for as long as the service has a container. */
function anonymousMoves(
  conversion: Conversion,
  service: Service,
  folder: string,
  nameFor: (index: number) => string,
): DataMove[] {
  if (isInUse(conversion, nameFor(1))) return [];
  const { project, engine } = conversion;
  const { name, compose, containers } = service;
  return Array.from({ length: countOf(compose) }, (_, index): DataMove => {
    const found = containers[index];
    const container =
      found?.name ?? compose.container_name ?? `${project.name}-${name}-${index + 1}`;
    const [path, to] = [posix.resolve(folder), nameFor(index + 1)];
    const volume = found?.volumes[path];
    const origin = `the volume at ${folder} of the container ${container}`;
    const move = volume === undefined ? { container, from: path, to } : { from: volume, to };
    return checked(move, service, origin, engine && volume !== undefined);
  });
}
