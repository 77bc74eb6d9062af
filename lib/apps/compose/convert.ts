/**
 * Converts a Compose project to the settings of a stack. For every key of every service, the stack does what Compose
 * does, or a note says what differs and what to do.
 */
import { sizeOf } from "../../system/localFiles.ts";
import { shell } from "../entrypoint.ts";
import { builderOf, convertSource, type ImageTag, missingTags } from "./build.ts";
import { convertCommands } from "./commands.ts";
import {
  type Conversion,
  type ImportNote,
  type ImportOptions,
  projectPath,
  type Service,
  type Subject,
  withoutEmpty,
  type WrittenApp,
} from "./conversion.ts";
import { type DataMove, planMoves } from "./dataMoves.ts";
import { readDockerfile } from "./dockerfile.ts";
import { builtImageFacts, databasePort, imageNameOf, normalizeImage } from "./images.ts";
import { Literals } from "./literals.ts";
import { type ComposeProject, countOf, mebibytes, seconds } from "./model.ts";
import { convertMounts, hasData } from "./mounts.ts";
import { convertNames, groupNames } from "./names.ts";
import { convertOptions } from "./options.ts";
import { findOneShots, Order } from "./order.ts";
import { convertEntrance, convertPorts, type Entrance, findEntrance } from "./ports.ts";
import { Secrets } from "./secrets.ts";
import { requireInput, requireSource } from "./sources.ts";
import { reportChangesSinceStart } from "./started.ts";
import { reportExit, reportUnconverted } from "./unconverted.ts";
import { convertSecrets, convertVariables, exposedVariables } from "./variables.ts";
import { convertVolumes, planVolumes, stopsFirst, type Volume } from "./volumes.ts";

export interface ImportedStack {
  /** The settings without the secrets, by key. */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly secrets: ReadonlyMap<string, string>;
  readonly notes: readonly ImportNote[];
  readonly moves: readonly DataMove[];
  /** The names that the settings have for images of the engine, and that those lack. */
  readonly tags: readonly ImageTag[];
  readonly hasData: boolean;
}

/** What is decided for all services together. */
interface Relations {
  readonly entrance: Entrance | undefined;
  readonly order: Order;
  readonly volumes: readonly Volume[];
}

/** In seconds: the default of `startTimeout`, and the time for a first start that creates or migrates a database. */
const [defaultStartTimeout, firstStartTimeout] = [60, 300];

/** @throws UserError if the project needs a file that must not be read. */
export function convertProject(project: ComposeProject, options: ImportOptions): ImportedStack {
  const notes: ImportNote[] = [];
  const all = describeServices(project, options, notes);
  const oneShots = findOneShots(all);
  const services = all.filter((service) => !oneShots.includes(service));
  const committed = options.documents.filter((document) => !options.ignored?.has(document));
  const literals = new Literals(committed, Object.keys(project.services ?? {}));
  const secrets = new Secrets(project.services ?? {}, literals);
  const conversion: Conversion = { ...options, project, services, oneShots, literals, secrets };
  for (const input of options.inputs)
    requireInput(conversion, subject(projectPath(input.referrer), notes), input);
  for (const file of options.ignored?.values() ?? [])
    subject(projectPath(file), notes).warn(
      "file: Git ignores it, or cannot read its repository, so its values are encrypted. Its names and paths are not.",
    );
  for (const service of all) {
    reportChangesSinceStart(conversion, service);
    for (const { path } of service.compose.env_file ?? [])
      if (sizeOf(path) !== undefined) requireSource(conversion, service, "env_file", path);
  }
  const exposed = exposedVariables(conversion);
  if (exposed.length > 0) {
    subject(".env", notes).requireDecision(
      `variables: names or paths in the stack's file show the values of ${exposed.join(", ")}. Check that before you commit.`,
    );
  }
  const entrance = findEntrance(services);
  const order = new Order(conversion, entrance?.service);
  const volumes = planVolumes(conversion);
  const balancer = entrance && convertEntrance(entrance);
  const groups = services.map((service) => {
    const app = convertService(conversion, service, { entrance, order, volumes });
    return [service.group, { count: countOf(service.compose), app }] as const;
  });
  return {
    settings: withoutEmpty({
      importedFrom: project.name,
      groups: Object.fromEntries(groups),
      balancer,
    }),
    secrets: secrets.values,
    moves: planMoves(conversion, volumes),
    tags: services.flatMap(missingTags),
    hasData: hasData(conversion),
    notes: notes.toSorted((a, b) => a.service.localeCompare(b.service)),
  };
}

/** @param notes receives what is reported. */
function subject(name: string, notes: ImportNote[]): Subject {
  const reporter = (level: ImportNote["level"]) => (text: string) =>
    void notes.push({ service: name, text, level });
  return {
    name,
    note: reporter("note"),
    warn: reporter("warning"),
    requireDecision: reporter("decision"),
  };
}

function describeServices(project: ComposeProject, { engine }: ImportOptions, notes: ImportNote[]) {
  const services = project.services ?? {};
  const groups = groupNames(Object.keys(services));
  return Object.entries(services).map(([name, compose]): Service => {
    const imageName = imageNameOf(project, name);
    const build = compose.build ?? services[builderOf(project, imageName) ?? name]!.build;
    const dockerfile = build && readDockerfile(build);
    const containers = (engine?.containers ?? []).filter(({ service }) => service === name);
    // If the file names another image than the container has, its user has changed that.
    const ran = containers.find((container) => container.imageName === imageName);
    const inspected = ran === undefined ? engine?.images.get(imageName) : ran.image;
    const base = engine?.images.get(normalizeImage(dockerfile?.base ?? "")) ?? inspected;
    const image = dockerfile ? builtImageFacts(dockerfile, base) : (inspected ?? {});
    const group = groups.get(name)!;
    return { ...subject(name, notes), group, compose, build, dockerfile, image, containers };
  });
}

function convertService(
  conversion: Conversion,
  service: Service,
  relations: Relations,
): WrittenApp {
  const { compose } = service;
  const { entrance, order } = relations;
  const source = convertSource(conversion, service);
  const ports = convertPorts(conversion, service, entrance);
  const variables = convertVariables(conversion, service);
  const commands = convertCommands(conversion, service, order.stepsOf(service), variables);
  const { files, hostFolders, tmpfs } = convertMounts(conversion, service);
  const volumes = convertVolumes(conversion, relations.volumes, service);
  const limits = compose.deploy?.resources?.limits ?? {};
  const { memory = compose.mem_limit, cpus = compose.cpus } = limits;
  reportUnconverted(conversion, service);
  if (ports.port === undefined) reportExit(service);
  return withoutConflicts(service, {
    ...source,
    ...ports,
    aliases: convertNames(conversion, service),
    after: order.after(service).map(({ group }) => group),
    ...commands,
    environment: variables.environment,
    envFile: variables.envFile,
    secretEnvironment: Object.fromEntries(variables.secretEnvironment),
    secrets: convertSecrets(conversion, service, compose.secrets),
    files,
    ...volumes,
    hostFolders,
    stopFirst: stopsFirst(conversion, relations.volumes, service) || undefined,
    limits: { memory: memory && mebibytes(memory), cpus: cpus && Number(cpus) },
    user: compose.user,
    init: compose.init,
    startTimeout: startTimeoutOf(conversion, service, ports.port !== undefined),
    stopTimeout: compose.stop_grace_period && seconds(compose.stop_grace_period),
    containerOptions: convertOptions(conversion, service, tmpfs),
  });
}

/** Resolves or reports what works together under Compose, but not in a stack. */
function withoutConflicts(service: Service, app: WrittenApp): WrittenApp {
  const { compose, dockerfile, note, requireDecision } = service;
  const { files, secrets, secretEnvironment } = withoutEmpty(app);
  const lacksShell = /^scratch$|distroless/.test(dockerfile?.base ?? compose.image ?? "");
  if (lacksShell && secretEnvironment !== undefined) {
    requireDecision(
      `environment: secretEnvironment needs ${shell}, which the image lacks. Use secrets, which are files, or envFile.`,
    );
  }
  if (compose["read_only"] !== true || (files ?? secrets ?? secretEnvironment) === undefined)
    return app;
  note("read_only: is left out: Docker cannot copy files and secrets into a read-only container.");
  return {
    ...app,
    containerOptions: { ...(app["containerOptions"] as object), readOnly: undefined },
  };
}

/** As long as Compose would wait for the health check. Without one, Compose waits for nothing. */
function startTimeoutOf({ services }: Conversion, { compose }: Service, hasPort: boolean) {
  if (compose.healthcheck === undefined) {
    const hasDatabase = services.some((service) => databasePort(service) !== undefined);
    return hasPort && hasDatabase ? firstStartTimeout : undefined;
  }
  const { start_period: startPeriod, interval = "30s", retries = 3 } = compose.healthcheck;
  const timeout = Math.min(seconds(startPeriod) + seconds(interval) * retries, 3600);
  return timeout > defaultStartTimeout ? timeout : undefined;
}
