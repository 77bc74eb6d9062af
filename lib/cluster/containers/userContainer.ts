/**
 * What the settings of a user's container mean, whether it is a workload, an app instance, a job or a `release` command.
 * `args.ts` turns the description into the provider's inputs, and `startCheck.ts` checks it against the image.
 */
import type { EngineImage } from "../../docker/images/pull.ts";
import { cpuPeriod, cpuQuota } from "../../docker/limits.ts";
import { secretPath, secretsFolder } from "../../docker/secrets.ts";
import { listIn, orUnknown, type Outputs } from "../../naming/resourceTypes.ts";
import { logging } from "../../serf/config.ts";
import type { Program } from "../../settings/program/program.ts";
import { type SecretSettings, secretsOf } from "../../settings/program/usedSecrets.ts";

/** The part of a description that users' containers and agents' containers have in common. */
export interface CommonDescription {
  /** Applies to every process in the container, including handlers and commands that users run. */
  readonly environment: string[];
  readonly securityOptions: string[];
  /** MiB. Here and in the other limits, 0 means none. */
  readonly memory: number;
  /** MiB of memory and swap together. */
  readonly memoryWithSwap: number;
  readonly cpuPeriod: number;
  readonly cpuQuota: number;
  readonly logDriver: string;
  readonly logOptions: { readonly "max-size": string; readonly "max-file": string };
  /** Seconds. */
  readonly stopGrace: number;
}

/**
 * Everything else has Docker's defaults: ordinary images expect to start as root, with a writable root file system. A
 * description is hashed and printed, so the variables of env files are empty in it.
 */
export function describeUserContainer(
  program: Variables & Pick<Program, "limits">,
  stopGrace: number,
): CommonDescription {
  const { memory = 0, cpus = 0 } = program.limits;
  return {
    environment: assignments(withoutSecretValues(program)).map(orUnknown),
    securityOptions: ["no-new-privileges=true"],
    memory,
    memoryWithSwap: memory,
    cpuPeriod,
    cpuQuota: cpuQuota({ cpus }),
    logDriver: logging.driver,
    logOptions: logging.options,
    stopGrace,
  };
}

/** Variables as `NAME=value`. */
export function assignments(environment: Program["environment"]): string[] {
  return Object.entries(environment).map(([name, value]) => `${name}=${value}`);
}

export type Variables = Pick<Program, "environment" | "fileVariables">;

/** The variables whose values come from env files, as `NAME=value`. */
export function secretAssignments({ environment, fileVariables = [] }: Variables): string[] {
  return fileVariables.map((name) => `${name}=${environment[name]!}`);
}

/** What a spec may have of the variables. A spec is a label, from which anybody could try to guess a password. */
export function withoutSecretValues({
  environment,
  fileVariables = [],
}: Variables): Program["environment"] {
  return { ...environment, ...Object.fromEntries(fileVariables.map((name) => [name, ""])) };
}

/** Puts the values from env files into the variables of a description. */
export function withSecretValues(variables: readonly string[], program: Variables): string[] {
  const values = new Map(
    program.fileVariables?.map((name) => [`${name}=`, program.environment[name]!]),
  );
  return variables.map((variable) => orUnknown(variable + (values.get(variable) ?? "")));
}

/** Whether a container in the state has these values from env files. */
export function hasSecretValues(recorded: readonly string[], program: Variables): boolean {
  return new Set(secretAssignments(program)).isSubsetOf(new Set(recorded));
}

/** The variables in the outputs of a container or a service, as `NAME=value`. Commands, which decrypt no secret, may get none. */
export function recordedVariables({ envs, taskSpec }: Outputs): readonly string[] {
  if (Array.isArray(envs)) return envs as string[];
  const task = taskSpec as { containerSpec?: { env?: Program["environment"] | null } } | undefined;
  return assignments(task?.containerSpec?.env ?? {});
}

/** Whether an entrypoint is Docker's way to say that there is none. */
export function isResetEntrypoint(entrypoint: readonly string[]): boolean {
  return entrypoint.length === 1 && entrypoint[0] === "";
}

/**
 * The program and the arguments that Docker runs.
 *
 * @param command replaces the image's arguments, unless it is empty.
 * @param entrypoint replaces the image's entrypoint and arguments, unless it is empty.
 */
export function commandLine(
  { Entrypoint, Cmd }: EngineImage["Config"],
  command: readonly string[],
  entrypoint: readonly string[] = [],
): string[] {
  const first = entrypoint.length > 0 ? entrypoint : (Entrypoint ?? []);
  const rest = entrypoint.length > 0 || command.length > 0 ? command : (Cmd ?? []);
  return [...(isResetEntrypoint(first) ? [] : first), ...rest];
}

/**
 * The values of a container's secrets, by their paths in it. They are files, because anyone who can inspect a container
 * can read its environment variables.
 */
export function secretFilesOf(
  settings: SecretSettings,
  secrets: Readonly<Record<string, string>>,
): ReadonlyMap<string, string> {
  return new Map(secretsOf(settings).map((name) => [secretPath(name), secrets[name]!]));
}

/** The paths of the uploads in a container's outputs, each with its content if that is a secret. */
export function recordedUploads({ uploads }: Outputs): ReadonlyMap<string, string> {
  const list = listIn(uploads) as { file: string; content?: string }[];
  // The upload of an empty secret has no `content`.
  return new Map(list.map(({ file, content }) => [file, content ?? ""]));
}

/** The part of {@link recordedUploads} that {@link secretFilesOf} has declared. */
export function secretFilesAmong(
  uploads: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  return new Map([...uploads].filter(([file]) => file.startsWith(`${secretsFolder}/`)));
}
