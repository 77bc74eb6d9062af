/** The containers that Compose has created: which project they are, and whether they can still run beside a stack. */
import { resolve } from "node:path";
import { ignoreEngineError } from "../../docker/api.ts";
import { type Engine, type Engines, listOnEach } from "../../docker/engine.ts";
import type { FoundContainer, InspectedContainer } from "../../docker/found.ts";
import { findContainers } from "../../docker/inventory.ts";
import { inspectIfExists } from "../../docker/requests.ts";
import { unsetAdvice } from "../../output/advice.ts";
import { UserError } from "../../system/errors.ts";
import { readText, realPath } from "../../system/localFiles.ts";
import { onOneLine } from "../../output/printable.ts";

export function composeLabel({ labels }: FoundContainer, key: string): string {
  return labels[`com.docker.compose.${key}`] ?? "";
}

/** The Compose files from which a container was created. */
export function filesOf(container: FoundContainer): string[] {
  return composeLabel(container, "project.config_files").split(",").filter(Boolean);
}

/** Without those that this machine lacks. The import then asks about the values that differ. */
function envFilesOf(container: FoundContainer): string[] {
  return composeLabel(container, "project.environment_file")
    .split(",")
    .filter(Boolean)
    .map((file) => resolve(composeLabel(container, "project.working_dir"), file))
    .filter((file) => readText(file) !== undefined);
}

/** An image that Compose has built passes the project's label on to any container, also a stack's, but not `oneoff`. */
function listComposeContainers(engine: Engine, project?: string): Promise<FoundContainer[]> {
  const ofProject = `com.docker.compose.project${project === undefined ? "" : `=${project}`}`;
  return findContainers(engine, { label: [ofProject, "com.docker.compose.oneoff"] });
}

export interface ComposeContainer extends FoundContainer {
  readonly service: string;
  readonly inspected: InspectedContainer;
}

export async function inspectProject(engine: Engine, project: string): Promise<ComposeContainer[]> {
  const inspections = (await listComposeContainers(engine, project)).map(async (container) => {
    const inspected = await inspectIfExists(engine, container.id);
    return inspected
      ? { ...container, service: composeLabel(container, "service"), inspected }
      : [];
  });
  return (await Promise.all(inspections)).flat();
}

/** The options with which Compose has started a project. */
export interface StartOptions {
  /** As with `-p`. Default: Compose chooses it. */
  readonly name?: string | undefined;
  /** As with `--env-file`. Default: Compose chooses them. */
  readonly envFiles?: readonly string[];
}

/**
 * How Compose files were started, unless the user's variables say otherwise.
 *
 * @throws UserError if they were started under several names.
 */
export async function findStartOptions(
  engine: Engine,
  files: readonly string[],
): Promise<StartOptions> {
  const { COMPOSE_PROJECT_NAME: chosen, COMPOSE_ENV_FILES: chosenFiles } = process.env;
  const real = (file: string) => realPath(file) ?? file;
  const wanted = new Set(files.map(real));
  const containers =
    (await listComposeContainers(engine, chosen || undefined).catch(ignoreEngineError)) ?? [];
  const started = containers.filter((found) =>
    filesOf(found).some((file) => wanted.has(real(file))),
  );
  const names = [...new Set(started.map((found) => composeLabel(found, "project")))].sort();
  if (names.length <= 1) {
    // Docker lists the newest container first.
    const newest = started.find((found) => composeLabel(found, "oneoff") !== "True");
    return { name: names[0], envFiles: newest && !chosenFiles ? envFilesOf(newest) : [] };
  }
  throw new UserError(
    onOneLine(
      `The Compose file was started as the projects ${names.join(" and ")}, so nothing was written; set COMPOSE_PROJECT_NAME to the one to import.`,
    ),
  );
}

/**
 * The containers of an imported project that run, or that Docker may start. Stopping one is not enough: `always` survives
 * that, as does `on-failure` after a kill, and the engine does not say whether `unless-stopped` has seen a stop.
 */
export async function findUnretired(
  engines: Engines,
  project: string | undefined,
): Promise<string[]> {
  if (project === undefined) return [];
  const containers = await listOnEach(engines, (engine) => inspectProject(engine, project));
  return containers
    .filter(
      ({ inspected: { State, HostConfig } }) =>
        State.Running || !["", "no"].includes(HostConfig.RestartPolicy.Name),
    )
    .map(({ name }) => name)
    .sort();
}

export function unretiredWarning(containers: readonly string[]): string {
  return (
    "Containers of the imported Compose project still run, or can start again after a reboot. They may take the stack's ports, " +
    `serve old data or write to the same folders. Retire them with \`docker stop $(docker update --restart=no ${containers.join(" ")})\` ` +
    `on their Docker host. If they are meant to stay, ${unsetAdvice("importedFrom")}.`
  );
}
