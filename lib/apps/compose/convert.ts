/** Converts a Compose project to the settings of a stack. Whatever is not carried over gets a note. */
import { isAbsolute, relative } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { isMap } from "../../host/json.ts";
import { balancerGroup } from "../../settings/apps/groups.ts";
import { defaultGroup } from "../../settings/groups.ts";
import {
  type Conversion,
  type ImportNote,
  projectPath,
  type Service,
  uniqueName,
  type WrittenApp,
} from "./conversion.ts";
import { type ComposeProject, type ComposeService, mebibytes, seconds } from "./model.ts";
import { convertMounts } from "./mounts.ts";
import { convertOptions } from "./options.ts";
import { Secrets } from "./passwords.ts";
import { balancerOf, convertPorts, type Entrance, findEntrance } from "./ports.ts";
import { noteUnconverted } from "./unconverted.ts";
import { convertSecrets, convertVariables } from "./variables.ts";

export interface ImportedStack {
  /** The settings without the secrets, by key. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly secrets: ReadonlyMap<string, string>;
  readonly notes: readonly ImportNote[];
}

const reservedGroups = ["seed", "host", defaultGroup, balancerGroup];

const defaultStartTimeout = 60;

export function convertProject(project: ComposeProject): ImportedStack {
  const notes: ImportNote[] = [];
  const all = Object.entries(project.services ?? {});
  const groups = groupNames(all.map(([name]) => name));
  const named = all.map(([name, compose]): Service => {
    const note = (key: string, text: string) => void notes.push({ service: name, key, text });
    return { name, group: groups.get(name)!, compose, note };
  });
  const oneShots = named.filter(({ name }) =>
    named.some(
      ({ compose }) => compose.depends_on?.[name]?.condition === "service_completed_successfully",
    ),
  );
  const services = named.filter((service) => !oneShots.includes(service));
  const conversion = { project, services, secrets: new Secrets(project.services ?? {}) };
  const releases = assignOneShots(oneShots, services);
  const entrance = findEntrance(services);
  const converted = services.map((service) => {
    const count = countOf(service.compose);
    const app = convertService(conversion, service, {
      entrance,
      oneShots,
      release: releases.get(service),
    });
    return [service.group, { count, app }] as const;
  });
  const settings = {
    groups: Object.fromEntries(converted),
    balancer: entrance && balancerOf(entrance),
  };
  return {
    settings: withoutEmpty(settings),
    secrets: conversion.secrets.values,
    notes: notes.toSorted((a, b) => a.service.localeCompare(b.service)),
  };
}

/** Valid names stay as they are, since other services use them as host names. */
function groupNames(services: readonly string[]): ReadonlyMap<string, string> {
  const isValid = (name: string) => uniqueName(name, 16, new Set(reservedGroups)) === name;
  const groups = new Map(services.filter(isValid).map((name) => [name, name]));
  for (const name of services.filter((name) => !isValid(name))) {
    groups.set(name, uniqueName(name, 16, new Set([...reservedGroups, ...groups.values()])));
  }
  return groups;
}

function countOf({ deploy, scale }: ComposeService): number {
  return deploy?.replicas ?? scale ?? 1;
}

/** A service that runs once becomes the `release` command of a service that waits for it and runs the same program. */
function assignOneShots(oneShots: readonly Service[], services: readonly Service[]) {
  const releases = new Map<Service, readonly string[]>();
  const programOf = ({ image, build, entrypoint }: ComposeService) => [build ?? image, entrypoint];
  for (const { name, compose, note } of oneShots) {
    const host = services.find(
      (service) =>
        service.compose.depends_on?.[name] !== undefined &&
        !releases.has(service) &&
        isDeepStrictEqual(programOf(service.compose), programOf(compose)),
    );
    if (host === undefined || !compose.command) {
      note(
        "service",
        "is left out: it runs once, and only an app's own image can do that, as its release command.",
      );
      continue;
    }
    releases.set(host, compose.command);
    note(
      "service",
      `runs once, so it is now the release command of ${host.group}, with the settings of that app.`,
    );
  }
  return releases;
}

interface Relations {
  readonly entrance: Entrance | undefined;
  readonly oneShots: readonly Service[];
  readonly release: readonly string[] | undefined;
}

function convertService(
  conversion: Conversion,
  service: Service,
  relations: Relations,
): WrittenApp {
  const { name, group, compose } = service;
  if (group !== name) service.note("name", `is not valid for a group, so the group is ${group}.`);
  const { app: mounts, tmpfs } = convertMounts(conversion, service, countOf(compose));
  const variables = convertVariables(conversion, service, relations.release);
  const containerOptions = convertOptions(compose, tmpfs);
  const { files } = withoutEmpty(mounts);
  const { secrets, secretEnvironment } = withoutEmpty(variables);
  if (compose["read_only"] === true && (files ?? secrets ?? secretEnvironment) !== undefined) {
    delete containerOptions["readOnly"];
    service.note(
      "read_only",
      "is left out: Docker cannot copy files and secrets into a read-only container.",
    );
  }
  const { memory = compose.mem_limit, cpus = compose.cpus } =
    compose.deploy?.resources?.limits ?? {};
  noteUnconverted(service);
  return {
    ...convertSource(conversion, service),
    ...convertPorts(service, relations.entrance),
    aliases: aliasesOf(service, conversion.services),
    after: dependenciesOf(compose, conversion.services, relations.oneShots),
    ...variables,
    ...mounts,
    limits: { memory: memory && mebibytes(memory), cpus: cpus && Number(cpus) },
    user: compose.user,
    init: compose.init,
    startTimeout: startTimeoutOf(compose),
    stopTimeout: compose.stop_grace_period && seconds(compose.stop_grace_period),
    containerOptions,
  };
}

function convertSource(conversion: Conversion, service: Service): WrittenApp {
  const { compose, note } = service;
  if (compose.build === undefined) return { image: compose.image };
  const {
    context,
    dockerfile = "Dockerfile",
    target,
    args = {},
    secrets,
    ssh,
    ...others
  } = compose.build;
  if (compose.image !== undefined)
    note("image", "is left out: the stack builds the image, and names it itself.");
  for (const key of Object.keys(others)) note(`build.${key}`, "is left out: it has no equivalent.");
  const plainArgs = Object.entries(args).filter(([name, value]) => {
    const isPlain = value !== null && !conversion.secrets.isSecret(name, value);
    if (!isPlain)
      note(
        "build.args",
        `${name} is left out: it has no value, or is a secret. Use build.secrets for a secret.`,
      );
    return isPlain;
  });
  const file = isAbsolute(dockerfile)
    ? relative(context, dockerfile)
    : dockerfile.replace(/^\.\//, "");
  const build = withoutEmpty({
    context: isAbsolute(context) ? projectPath(context) : context.replace(/\/\/.*@/, "//"),
    dockerfile: file === "Dockerfile" ? undefined : file,
    target,
    args: Object.fromEntries(plainArgs),
    secrets: convertSecrets(conversion, service, secrets),
    ssh,
  });
  return { build: Object.keys(build).length === 1 ? build["context"] : build };
}

/** The names other than its group's by which Compose lets other containers reach a service. */
function aliasesOf({ name, compose }: Service, services: readonly Service[]): string[] {
  const ofNetworks = Object.values(compose.networks ?? {}).flatMap(
    (network) => network?.aliases ?? [],
  );
  const names = new Set([
    name,
    compose.container_name ?? name,
    compose.hostname ?? name,
    ...ofNetworks,
  ]);
  return [...names].filter((alias) => !services.some(({ group }) => group === alias.toLowerCase()));
}

/** What a one-shot service waits for, the services that wait for it now wait for themselves. */
function dependenciesOf(
  compose: ComposeService,
  services: readonly Service[],
  oneShots: readonly Service[],
): string[] {
  const groups = Object.keys(compose.depends_on ?? {}).flatMap((name) => {
    const oneShot = oneShots.find((service) => service.name === name);
    if (oneShot !== undefined) return dependenciesOf(oneShot.compose, services, oneShots);
    const service = services.find((other) => other.name === name);
    return service !== undefined && countOf(service.compose) > 0 ? service.group : [];
  });
  return [...new Set(groups)];
}

/** As long as Compose would wait for the health check, if that is longer than the default. */
function startTimeoutOf({ healthcheck }: ComposeService): number | undefined {
  if (healthcheck === undefined) return undefined;
  const { start_period: startPeriod, interval = "30s", retries = 3 } = healthcheck;
  const timeout = Math.min(seconds(startPeriod) + seconds(interval) * retries, 3600);
  return timeout > defaultStartTimeout ? timeout : undefined;
}

/** Removes undefined values, and empty lists and maps, at any depth of maps. */
function withoutEmpty(map: object): Record<string, unknown> {
  const isEmpty = (value: unknown) =>
    value === undefined || (typeof value === "object" && Object.keys(value ?? {}).length === 0);
  const entries = Object.entries(map).map(
    ([key, value]: [string, unknown]) => [key, isMap(value) ? withoutEmpty(value) : value] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)));
}
