/** The settings of a user's program that an app and a workload have in common. */
import { buildSetting } from "./build.ts";
import { argumentList, shellCommand } from "./commands.ts";
import { envFileSetting, filesSetting } from "./files.ts";
import type { LocalFiles } from "./fileRules.ts";
import { limits } from "../limits.ts";
import { portsSetting } from "./publishedPorts.ts";
import { isSecretName, type Secrets, setSecret } from "../secrets.ts";
import { newInstances, reloadsBalancer } from "../values/effects.ts";
import { stringMap, texts } from "../values/strings.ts";
import { inputMap, optionalText, readGiven, type Values, wholeNumber } from "../values/kinds.ts";
import { matching } from "../values/reader.ts";
import { volumeSettings } from "./volumes.ts";

/** Described as for an app. */
export const programSettings = {
  image: optionalText({
    argument: "pulumi.Input<string>",
    description: "The image to run, either from a registry or already on the Docker engine",
    meaning: "none; then build or container must be set",
    allowed: "an image reference, for example nginx:1.30",
    parse: matching(/^[a-z0-9][\w./:@-]*$/),
    change: newInstances,
    sharing: "printAndCopy",
  }),
  build: buildSetting,
  command: argumentList({
    argument: "readonly pulumi.Input<string>[]",
    description: "The arguments to the entrypoint, which override the image's default command",
    sharing: "copyOnly",
  }),
  environment: stringMap(
    {
      argument: inputMap,
      description: "Environment variables, in plain text",
      allowed: "a map from names to strings",
      sharing: "copyOnly",
    },
    { allowed: "a string without = and spaces", parse: matching(/^[^=\s]+$/) },
  ),
  secretEnvironment: stringMap(
    {
      description:
        "Environment variables that take their values from entries of the top-level secrets setting",
      allowed: "a map from names to names",
      sharing: "printAndCopy",
    },
    {
      allowed: "made of letters, digits and underscores, not beginning with a digit",
      parse: matching(/^[a-zA-Z_]\w*$/),
    },
  ),
  user: optionalText({
    description: "The user and group that the app runs as",
    meaning: "the image's",
    allowed: "a name or an ID, also with a group, for example 1000:1000",
    parse: matching(/^[\w.-]+(:[\w.-]+)?$/),
    change: newInstances,
    sharing: "printAndCopy",
  }),
  port: optionalText({
    ...wholeNumber(1, 65535),
    description: "The port that the app listens on",
    meaning: "none; then it is a worker, which gets no requests",
    change: newInstances,
    sharing: "printAndCopy",
  }),
  ports: portsSetting,
  limits: limits(readGiven, {
    description: "The memory and CPU limits of each instance",
    meaning: "no limits",
    change: newInstances,
    sharing: "printAndCopy",
  }),
  check: optionalText({
    description:
      "The health check path, which must return a status below 400 when the app is ready for requests",
    meaning: "the port accepts connections",
    allowed: "a path that begins with /, without spaces",
    parse: matching(/^\/\S*$/),
    change: reloadsBalancer,
    sharing: "printAndCopy",
  }),
  checkCommand: shellCommand({
    description: "A command that runs in the container, and exits with 0 when the app is healthy",
    meaning: "the image's HEALTHCHECK, unless check is set",
    sharing: "copyOnly",
  }),
  after: texts({
    description: "The groups whose apps or workloads must be ready before this app starts",
    allowed: "a list of names",
    sharing: "printAndCopy",
  }),
  entrypoint: argumentList({
    description: "The program to run instead of the image's entrypoint and default command",
    sharing: "copyOnly",
  }),
  secrets: texts({
    description: "Entries of the top-level secrets setting to provide as files in /run/secrets",
    allowed: "a list of names",
    sharing: "printAndCopy",
  }),
  minUptime: optionalText({
    ...wholeNumber(0, 3600),
    description:
      "Seconds for which a new instance must run and pass its health checks before it is accepted",
    meaning: "5 for a worker, 0 for an app with a port",
    change: "takes effect with the next release",
    sharing: "printAndCopy",
  }),
  envFile: envFileSetting,
  files: filesSetting,
  ...volumeSettings,
};

/** What `envFiles.ts` adds to the settings. */
export interface FromEnvFiles {
  /** The names in `environment` whose values come from `envFile`, and so are secrets. Default: none. */
  readonly fileVariables?: readonly string[];
}

export type Program = Values<typeof programSettings> & FromEnvFiles;

export type ProgramKind = "app" | "workload";

export interface ProgramGroup {
  readonly name: string;
  readonly app?: Program;
  readonly workload?: Program;
}

/** An app or a workload. */
export interface GroupProgram {
  readonly kind: ProgramKind;
  /** Its key, for example `groups.web.app`. */
  readonly setting: string;
  readonly program: Program;
}

export function programsOf(groups: readonly ProgramGroup[]): GroupProgram[] {
  return groups.flatMap((group) =>
    (["workload", "app"] as const).flatMap((kind) => {
      const program = group[kind];
      return program ? { kind, setting: `groups.${group.name}.${kind}`, program } : [];
    }),
  );
}

/**
 * Errors for conflicting settings, without the program's key.
 *
 * @param needsPort a setting with its value that has no meaning without `port`. Default: `check`, if it is set.
 */
export function programConflicts(
  kind: ProgramKind,
  { environment, secretEnvironment, port, check, checkCommand }: Program,
  needsPort = check && `check is ${check}`,
): string[] {
  const duplicate = Object.keys(secretEnvironment).find((name) => Object.hasOwn(environment, name));
  return [
    duplicate &&
      `.secretEnvironment has ${duplicate}, and so has environment; remove it from one of them`,
    needsPort && port === undefined && `.${needsPort}, but port is not set; set the ${kind}'s port`,
    /^(CMD|CMD-SHELL|NONE)$/.test(checkCommand[0] ?? "") &&
      `.checkCommand begins with ${checkCommand[0]!}, as in Compose, but must be the command itself: a list, one string for the shell, or none`,
  ].filter((error) => typeof error === "string");
}

/**
 * Errors for the files and secrets that a program refers to, and for values that it cannot be started with.
 *
 * @param setting the program's key, for example `groups.web.app`.
 */
export function programErrors(
  setting: string,
  program: Program & Commands,
  secrets: Secrets,
  { sizeOf = () => 0 }: LocalFiles,
): string[] {
  const { build } = program;
  const dockerfile = build && `${build.context}/${build.dockerfile ?? "Dockerfile"}`;
  const isUnknown = (secret: string) => !Object.hasOwn(secrets, secret);
  const known = Object.keys(secrets).join(", ") || "there is none";
  // The message omits the value, because users put the secret itself there by mistake.
  const notAName = (key: string) =>
    `${setting}.${key} is not the name of an entry of secrets (${known}); store the value with ${setSecret("NAME")}, and put NAME here`;
  const unknownSecrets = (key: string, names: readonly string[] = []) =>
    names
      .filter(isUnknown)
      .map((secret) =>
        isSecretName(secret)
          ? `${setting}.${key} has ${secret}, which is not in secrets; set it with ${setSecret(secret)}`
          : notAName(`${key}[${names.indexOf(secret)}]`),
      );
  return [
    dockerfile !== undefined &&
      typeof sizeOf(dockerfile) !== "number" &&
      `${setting}.build is ${build!.context}, but there is no file ${dockerfile}; name the folder that has one`,
    ...unknownSecrets("secrets", program.secrets),
    ...unknownSecrets("build.secrets", build?.secrets),
    ...Object.entries(program.secretEnvironment)
      .filter(([, secret]) => isUnknown(secret))
      .map(([variable]) => notAName(`secretEnvironment.${variable}`)),
    ...execErrors(setting, program, secrets),
  ].filter((error) => error !== false);
}

const commandKeys = ["entrypoint", "command", "release", "checkCommand"] as const;

type Commands = Partial<Record<(typeof commandKeys)[number], readonly string[]>>;

/** The longest argument, or variable with its name. Source: MAX_ARG_STRLEN in `man 2 execve` */
export const maxExecBytes = 128 * 1024 - 1;

/** All arguments and variables share a quarter of the default stack size. Those of the image and of Serf get 32 kB of it. */
const maxTotalBytes = 2 ** 21 - 2 ** 15;

/** What a string takes of that, with its null character and the pointer to it. */
export const execBytes = (text: string): number => Buffer.byteLength(text) + 9;

/** The bytes that are left for further variables. */
export function execRoom(program: Program, secrets: Secrets): number {
  const strings = execStrings(program, secrets);
  return strings.reduce((room, [, text]) => room - execBytes(text), maxTotalBytes);
}

/** The arguments and variables, each with its key. */
function execStrings(program: Program & Commands, secrets: Secrets) {
  return [
    ...commandKeys.flatMap((key) =>
      (program[key] ?? []).map((text, index) => [`${key}[${index}]`, text] as const),
    ),
    ...Object.entries(program.environment).map(
      ([name, value]) => [`environment.${name}`, `${name}=${value}`] as const,
    ),
    ...Object.entries(program.secretEnvironment).map(
      ([name, secret]) =>
        [`secretEnvironment.${name}`, `${name}=${secrets[secret] ?? ""}`] as const,
    ),
  ];
}

/** Errors for arguments and variables that Linux passes to no program. They omit the values, which may be secret. */
function execErrors(setting: string, program: Program & Commands, secrets: Secrets): string[] {
  if (execRoom(program, secrets) < 0)
    return [`${setting} has more than 1.8 MB of variables and arguments; use files for large data`];
  return execStrings(program, secrets).flatMap(([key, text]) => {
    const bytes = Buffer.byteLength(text);
    if (bytes > maxExecBytes) {
      return `${setting}.${key} takes ${bytes} bytes, but an argument or a variable can have at most ${maxExecBytes}; shorten it, or use a file`;
    }
    return text.includes("\0")
      ? `${setting}.${key} has a null character, which no argument or variable can have; remove it, or encode the value`
      : [];
  });
}
