/** Lets Docker Compose parse a project. */
import type { ExecFileException } from "node:child_process";
import { dirname, resolve } from "node:path";
import { UserError } from "../../system/errors.ts";
import { isMap, isNestedTooDeeply, nestingError } from "../../system/json.ts";
import { onOneLine } from "../../output/printable.ts";
import { CommandError, run, runWithErrorOutput } from "../../system/run.ts";
import type { StartOptions } from "./containers.ts";
import { findInputs, type Inputs, servicesIn } from "./inputs.ts";
import type { ComposeProject, ComposeService } from "./model.ts";

/** The plugin of the docker client, and the standalone program. */
const candidates = [["docker", "compose"], ["docker-compose"]] as const;

/** In milliseconds. */
const defaultTimeout = 60_000;

export interface ParsedProject extends Inputs {
  readonly project: ComposeProject;
  /** The services that only a profile enables, which the project does not have. */
  readonly disabled: Readonly<Record<string, ComposeService>>;
  /** The folder that its relative paths start from. Together with the working directory it counts as the project. */
  readonly folder: string;
  /** The command that runs Compose. */
  readonly program: string;
  /** Whether the services have their `env_file`. Compose prints that since version 2.35. */
  readonly listsEnvFiles: boolean;
}

/** @param files later ones override earlier ones. Empty: those that Compose finds in the current folder. */
export async function readCompose(
  files: readonly string[],
  { name, envFiles = [] }: StartOptions = {},
  timeout = defaultTimeout,
): Promise<ParsedProject> {
  const found = await findCompose();
  const [program, ...prefix] = found;
  if (name !== undefined) prefix.push(`--project-name=${name}`);
  prefix.push(...envFiles.map((file) => `--env-file=${file}`));
  const fileOptions = files.flatMap((file) => ["--file", file]);
  const compose = (...args: string[]) =>
    runWithErrorOutput(program, [...prefix, ...fileOptions, ...args], { timeout });
  try {
    const { stdout, stderr } = await compose("config", "--format", "json");
    refuseUnsetVariables(stderr);
    const inputs = findInputs(files, envFiles);
    const unresolved = await readUnresolved(compose, inputs);
    const project = withEnvFiles(parseProject(stdout), unresolved);
    const listsEnvFiles = unresolved !== undefined;
    const all = await servicesOfAllProfiles(compose, listsEnvFiles);
    const disabled = Object.fromEntries(all.filter(([name]) => !project.services?.[name]));
    const folder = files[0] === undefined ? resolve() : dirname(files[0]);
    return { project, disabled, folder, ...inputs, program: found.join(" "), listsEnvFiles };
  } catch (error) {
    throw error instanceof CommandError ? refusal(error, timeout) : error;
  }
}

type Compose = (...args: string[]) => Promise<{ readonly stdout: string }>;

/** The project with each service's `env_file`; undefined if this Compose does not name them all. */
async function readUnresolved(
  compose: Compose,
  { documents }: Inputs,
): Promise<ComposeProject | undefined> {
  const read = async (...args: string[]) =>
    parseProject(
      (await compose("config", "--format", "json", ...args, "--no-env-resolution")).stdout,
    );
  const filesOf = ({ services = {} }: ComposeProject) =>
    Object.values(services).flatMap(({ env_file: files = [] }) => files);
  const project = await read().catch((error: unknown) => {
    if (error instanceof CommandError && error.stderr.includes("unknown flag")) return undefined;
    throw error;
  });
  const isExpected = documents
    .flatMap(servicesIn)
    .some((service) => isMap(service) && "env_file" in service);
  if (project === undefined || !isExpected || filesOf(project).length > 0) return project;
  // Compose 2.40 honors the option only if it leaves variables as they are, also those in a path.
  const literal = await read("--no-interpolate").catch(() => undefined);
  return literal && filesOf(literal).every(({ path }) => !path.includes("$")) ? literal : undefined;
}

/** Only their names are known if Compose insists on an env file that a profile's service lacks. */
async function servicesOfAllProfiles(
  compose: Compose,
  canSkipEnvFiles: boolean,
): Promise<[string, ComposeService][]> {
  const config = async (...args: string[]) =>
    (await compose("--profile", "*", "config", ...args)).stdout;
  try {
    const skip = canSkipEnvFiles ? ["--no-env-resolution"] : [];
    const json = await config(...skip, "--format", "json");
    return Object.entries(parseProject(json).services ?? {});
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return (await config("--services"))
      .split("\n")
      .filter(Boolean)
      .map((name) => [name, {}]);
  }
}

/** Compose merges env files into `environment`, and then no longer says where they are. */
function withEnvFiles(project: ComposeProject, unresolved?: ComposeProject): ComposeProject {
  const services = Object.entries(project.services ?? {}).map(([name, service]) => {
    const files = unresolved?.services?.[name]?.env_file;
    return [name, { ...service, ...(files && { env_file: files }) }] as const;
  });
  return { ...project, services: Object.fromEntries(services) };
}

function refusal({ stderr, cause, message }: CommandError, timeout: number): UserError {
  const { killed, signal } = cause as ExecFileException;
  if (signal) {
    const ending = killed ? `did not finish within ${timeout / 1000} s` : `was ended by ${signal}`;
    return new UserError(
      `Compose ${ending} while it read the file, so nothing was written; look for YAML aliases that expand to a huge document, or a remote include.`,
    );
  }
  // An empty variable is a common cause of other errors.
  refuseUnsetVariables(stderr);
  const lines = stderr.split("\n").filter((line) => !/level=warning|^WARN/.test(line));
  const reason = lines.join(" ").trim() || message;
  return new UserError(`Compose refuses the file, so nothing was written: ${onOneLine(reason)}`);
}

/** The command that runs Compose. */
export async function findCompose(): Promise<readonly [string, ...string[]]> {
  for (const candidate of candidates) {
    const [program, ...args] = candidate;
    const version = await run(program, [...args, "version", "--short"], {
      timeout: defaultTimeout,
    }).catch(() => "");
    // Version 1 cannot print JSON. Some builds report a word instead of a number.
    if (version !== "" && !version.startsWith("1.")) return candidate;
  }
  throw new UserError(
    "The import needs Docker Compose 2 or newer to read the file, and it is not installed; see " +
      "https://docs.docker.com/compose/install.",
  );
}

/** Compose only warns, and uses an empty string, which could become an empty password. */
function refuseUnsetVariables(warnings: string): void {
  const names = [...warnings.matchAll(/The \\?"(\w+)\\?" variable is not set/g)].map(
    ([, name]) => name!,
  );
  if (names.length === 0) return;
  throw new UserError(
    `The Compose file uses variables without a value, so nothing was written; set ${[...new Set(names)].join(", ")} in ` +
      "the environment, or in the file .env beside it.",
  );
}

/** Compose writes `$` as `$$`, so that its output is a Compose file again. */
function parseProject(json: string): ComposeProject {
  if (isNestedTooDeeply(JSON.parse(json))) {
    throw new UserError(`${nestingError("The Compose file")}. Nothing was written.`);
  }
  return JSON.parse(json, (_, value: unknown) =>
    typeof value === "string" ? value.replaceAll("$$", "$") : value,
  ) as ComposeProject;
}
