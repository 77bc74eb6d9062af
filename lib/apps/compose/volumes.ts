/** Converts the mounts that hold data to volumes. */
import { basename } from "node:path";
import { best, type Conversion, type Service, uniqueName } from "./conversion.ts";
import { databasePort } from "./images.ts";
import { type ComposeMount, countOf } from "./model.ts";
import { copiesBelow, mountsOf, replacementAdvice, writtenHostFolders } from "./mounts.ts";

/** Where well-known databases keep their files. */
export const databaseFolder =
  /^\/(var\/lib\/(postgres|mysql|mongo|redis|clickhouse)|data\/db|bitnami)/;

export interface Use {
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
    mountsOf(conversion, service, "volume").map((mount): Use => ({ service, mount })),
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

/** A volume's key in the settings of an app. */
export function keyOf({ name, owner }: Volume, service: Service): string {
  return owner.service === service ? name : `${owner.service.group}/${name}`;
}

export function convertVolumes(conversion: Conversion, all: readonly Volume[], service: Service) {
  const { note, requireDecision } = service;
  const volumes: Record<string, string> = {};
  const sharedVolumes: Record<string, string> = {};
  for (const volume of all) {
    const { owner, uses, isShared } = volume;
    const [first, ...others] = uses.filter((use) => use.service === service);
    if (first === undefined) continue;
    const { target, read_only: isReadOnly } = owner.service === service ? owner.mount : first.mount;
    (isShared ? sharedVolumes : volumes)[keyOf(volume, service)] = target;
    const readers = uses.flatMap((use) => (use.service === service ? [] : use.service.name));
    // Under Compose, a mount inside a volume is visible only in its own container.
    for (const copy of readers.length > 0 ? copiesBelow(conversion, service, target) : [])
      requireDecision(
        `volumes: ${copy.target} is copied into a shared volume, where ${readers.join(" and ")} can read or serve it. If it is private, ${replacementAdvice(service, "files", copy.target, copy)}, and relax the policy no-host-folders.`,
      );
    if (isReadOnly === true)
      note(`volumes: ${target} is writable: volumes cannot be mounted read-only.`);
    for (const { mount } of [first, ...others].filter(({ mount }) => mount.target !== target))
      requireDecision(
        `volumes: ${mount.target} is left out: a volume is mounted once. Use ${target}.`,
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
    `volumes: old and new replicas write to ${written.map(({ target }) => target).join(", ")} together in a release, even with stopFirst. ` +
      "Stop the stack before a version that migrates those files.",
  );
  return false;
}
