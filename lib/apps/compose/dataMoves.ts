/** Decides which data of a Compose project is copied into the volumes of a stack, and by which commands. */
import { isAbsolute, posix } from "node:path";
import { isTemporary } from "../../docker/mounts.ts";
import { isWithin, sizeOf } from "../../system/localFiles.ts";
import { joinerName, namesOf, project as pulumiProject } from "../../naming/names.ts";
import { newImageMount } from "../../naming/volumes.ts";
import { contentOf, hasOwner, overlap } from "./binds.ts";
import { type Conversion, projectPath, type Service } from "./conversion.ts";
import { databasePort, pullAdvice } from "./images.ts";
import { countOf, volumeNameOf } from "./model.ts";
import { copiesBelow, replacementAdvice } from "./mounts.ts";
import { shellWord } from "./shellWords.ts";
import { mayMove } from "./sources.ts";
import { databaseFolder, keyOf, type Use, type Volume } from "./volumes.ts";

export interface DataMove {
  /** The name of a volume, a folder of the Docker host, or a folder of {@link container}. */
  readonly from: string;
  /** The container whose anonymous volume has the data, if the volume's name is unknown. Default: none. */
  readonly container?: string;
  /** The name of the stack's volume. */
  readonly to: string;
  /** Whether the copy of an empty source gets a file. Docker gives an empty volume the owner of the image's folder. Default: no. */
  readonly needsPlaceholder?: boolean | undefined;
  /** Whether the source is known to have nothing to take along. Default: no. */
  readonly isMissing?: boolean | undefined;
}

/** How to take along the data that the stack would start without. What is empty now may fill until Compose stops. */
export function planMoves(conversion: Conversion, volumes: readonly Volume[]): DataMove[] {
  const declared = volumes.flatMap((volume) => {
    const { service, mount } = volume.owner;
    const targetOf = (instance: string) => `${instance}-${volume.name}`;
    const to = targetOf(instanceName(conversion, service, volume.isShared ? 0 : 1));
    if (mount.source === undefined)
      return anonymousMoves(conversion, service, mount.target, targetOf);
    if (isInUse(conversion, to)) return [];
    if (mount.type === "volume") return volumeMove(conversion, volume.owner, to);
    if (!mayMove(conversion, service, mount.source)) return [];
    return folderMove(conversion, volume, to);
  });
  const ofImages = conversion.services.flatMap((service) => {
    const own = volumes.filter(({ owner, isShared }) => owner.service === service && !isShared);
    const targetOf = (instance: string, path: string) => {
      const taken = own.map(({ name }) => `${instance}-${name}`);
      return newImageMount(instance, path, taken).name;
    };
    return imageFolders(service).flatMap((folder) =>
      anonymousMoves(conversion, service, folder, targetOf),
    );
  });
  return [...declared, ...ofImages];
}

function instanceName({ stack }: Conversion, { group }: Service, index: number): string {
  return joinerName(namesOf(pulumiProject, stack).prefix, group, index);
}

/** Whether a running stack has this volume already, so that it is too late to copy data into it. */
function isInUse({ isDeployed, engine }: Conversion, volume: string): boolean {
  return isDeployed && engine?.volumes.has(volume) === true;
}

/** Reports what the copy alone does not settle: a missing source, its other users, and a target that exists. */
function checked(conversion: Conversion, service: Service, move: DataMove): DataMove {
  const { from, to, container, isMissing } = move;
  if (isMissing) {
    service.note(`volumes: ${container ?? from} has no data here, so its copy command may fail.`);
    return move;
  }
  const users = otherUsers(conversion, from);
  if (users.length > 0)
    service.requireDecision(
      `volumes: ${from} gets no more writes, but is mounted by ${users.join(", ")}. A backup from there would keep saving the day of the move. After the copy, mount the volume ${to} in those that need the data.`,
    );
  const target = conversion.engine?.volumes.get(to);
  // A custom volume may be the data itself instead of a copy, and its driver may delete that with the volume.
  if (!target || target.isCustom) return move;
  const blocking = otherUsers(conversion, to);
  const first = blocking.length > 0 ? `remove ${blocking.join(", ")} and ` : "";
  service.requireDecision(
    `volumes: ${to} exists already, and may be outdated or half copied. If Compose has the current data, ${first}run \`docker volume rm ${to}\` first, which discards what the stack has written there. Otherwise skip its copy command.`,
  );
  return move;
}

/** The containers that stay behind with a volume or a folder, with a folder above it, or with a part of it. */
function otherUsers({ engine, services, oneShots }: Conversion, source: string): string[] {
  const moving = [...services, ...oneShots].flatMap(({ containers }) => containers);
  const mounts = moving.flatMap(({ inspected }) => inspected.Mounts);
  const path = mounts.find(({ Name }) => Name === source)?.Source || source;
  const isAffected = (other: string) =>
    isAbsolute(other) && isAbsolute(path) ? overlap(other, path) : other === source;
  return (engine?.allContainers ?? [])
    .filter(({ sources = [] }) => sources.some(isAffected))
    .map(({ name }) => name)
    .filter((name) => !moving.some((container) => container.name === name));
}

function volumeMove(conversion: Conversion, { service, mount }: Use, to: string): DataMove {
  const { project, engine } = conversion;
  const volume = project.volumes?.[mount.source!] ?? {};
  const from = volumeNameOf(project, mount.source!);
  if ((volume.driver ?? "local") !== "local" || volume.driver_opts || volume.external)
    service.requireDecision(
      `volumes: ${mount.target} is a plain local volume, unlike ${from}, which is external or has a driver or options. If those say where the data is, you can keep it there: create ${to} with the same ones, never remove it, and skip its copy command.`,
    );
  const isMissing = engine?.volumes.has(from) === false || undefined;
  return checked(conversion, service, { from, to, isMissing });
}

/** Somebody on the host may use any folder, except that in which a database keeps its own files. */
function folderMove(conversion: Conversion, volume: Volume, to: string): DataMove {
  const { service, mount } = volume.owner;
  const { source: from = "", target } = mount;
  const isDatabase = databasePort(service) !== undefined;
  const hasFiles = contentOf(from)?.length !== 0;
  // Only a container could still fill an empty folder.
  const isUnused = !hasFiles && conversion.engine?.containers.length === 0;
  const subject = `${projectPath(from)} becomes a volume`;
  if (databaseFolder.test(target) || (target === "/data" && isDatabase)) {
    service.note(`volumes: ${subject}, and the folder is no longer updated.`);
  } else {
    const readOnly = hasFiles ? " If the app only reads it, add :ro and import again." : "";
    const report = isUnused ? service.warn : service.requireDecision;
    report(`volumes: ${subject}.${readOnly} ${keepFolderAdvice(conversion, volume, to)}`);
  }
  if (hasFiles && conversion.services.some(({ build }) => build && isWithin(from, build.context)))
    service.note(
      `volumes: ${projectPath(from)} is in a build context. Exclude its data in .dockerignore.`,
    );
  const isRoot = /^(|root|0)(:|$)/.test(service.compose.user ?? service.image.user ?? "");
  // A database refuses to initialize a folder that has any file.
  const needsPlaceholder = (!isRoot && hasOwner(from) && !isDatabase) || undefined;
  const isMissing = sizeOf(from) === undefined || (isUnused && !needsPlaceholder) || undefined;
  return checked(conversion, service, { from, to, needsPlaceholder, isMissing });
}

/** A volume keeps two versions from writing together. In a host folder, only `stopFirst` does. */
function keepFolderAdvice(conversion: Conversion, volume: Volume, to: string): string {
  const uses = volume.uses.filter(({ service }) => conversion.services.includes(service));
  const edits = uses.flatMap(({ service, mount }) => {
    const setting = volume.isShared ? "sharedVolumes" : "volumes";
    const stopFirst = mount.read_only ? "" : ", with `stopFirst: true` in that app";
    const copies = copiesBelow(conversion, service, mount.target);
    return [
      replacementAdvice(service, setting, keyOf(volume, service), mount) + stopFirst,
      ...copies.map((copy) => replacementAdvice(service, "files", copy.target, copy)),
    ];
  });
  return (
    `If you add or fetch files on the host, keep the folder, which has to exist: ${edits.join("; ")}; ` +
    `relax the policy no-host-folders; and skip its copy command, or undo that with \`docker volume rm ${to}\`.`
  );
}

/** The folders for which Compose creates an anonymous volume because the image declares one. */
function imageFolders(service: Service): string[] {
  const { volumes: mounts = [], tmpfs = [] } = service.compose;
  const { volumes } = service.image;
  if (volumes === undefined && mounts.length === 0 && databasePort(service) !== undefined) {
    service.requireDecision(
      `volumes: the database has no volume, so its data is in an anonymous one, and is not copied. ${pullAdvice} for the commands that copy it.`,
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
  targetOf: (instance: string, path: string) => string,
) {
  const { project, engine } = conversion;
  const { name, compose, containers } = service;
  const moves = Array.from({ length: countOf(compose) }, (_, index): DataMove => {
    const path = posix.resolve(folder);
    const to = targetOf(instanceName(conversion, service, index + 1), path);
    const usualName = compose.container_name ?? `${project.name}-${name}-${index + 1}`;
    const { name: container = usualName, volumes = {} } = containers[index] ?? {};
    const from = volumes[path];
    return from ? { from, to } : { container, from: path, to, isMissing: engine && true };
  });
  if (moves.some(({ to }) => isInUse(conversion, to))) return [];
  return moves.map((move) => checked(conversion, service, move));
}

/** Debian's `cp` keeps ACLs and attributes, which BusyBox's drops. */
export const copyImage = "debian";

/** The command fails for a volume that is not empty, since two databases must not be mixed. */
export function moveCommand(move: DataMove): string {
  const { to, needsPlaceholder } = move;
  const script = [
    `[ -z "$(ls -A /to)" ] || { echo Not copied: ${to} has old or partial data. Run the import for advice before you start. >&2; exit 1; }`,
    `cp -a /from/. /to${needsPlaceholder ? ' && { [ "$(ls -A /to)" ] || touch /to/.keep; }' : ""}`,
  ].join("; ");
  return `${runWithSource(move)} --volume ${shellWord(to)}:/to ${copyImage} sh -c ${shellWord(script)}`;
}

/** `--volume` alone would create a missing source, and the copy of nothing would succeed. */
function runWithSource({ from, container }: DataMove): string {
  const run = "docker run --rm";
  if (container !== undefined) return `${run} --volume "$(${lookup(container, from)})":/from:ro`;
  if (!isAbsolute(from))
    return `docker volume inspect ${shellWord(from)} > /dev/null && ${run} --volume ${shellWord(from)}:/from:ro`;
  // The option is a line of CSV.
  const source = /[",\n]/.test(from) ? `"source=${from.replaceAll('"', '""')}"` : `source=${from}`;
  return `${run} --mount ${shellWord(`type=bind,${source},target=/from,readonly`)}`;
}

/** Prints the name of a container's volume. `--volumes-from` would fail for a container with a tmpfs. */
function lookup(container: string, folder: string): string {
  const format = `{{range .Mounts}}{{if eq .Destination ${JSON.stringify(folder)}}}{{.Name}}{{end}}{{end}}`;
  return `docker inspect --format ${shellWord(format)} ${shellWord(container)}`;
}
