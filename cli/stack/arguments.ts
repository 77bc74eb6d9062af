/** Parses a command's arguments, and loads the stack that it works on. */
import { resolve } from "node:path";
import { parseArgs, type ParseArgsOptionsConfig } from "node:util";
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { clientEngine } from "../../lib/docker/engine.ts";
import { refusePodman } from "../../lib/docker/unsupported.ts";
import { enginesFrom } from "../../lib/docker/storedEngines.ts";
import { scriptLine } from "../../lib/output/advice.ts";
import { backendAddress, backendName, hasOrganizations } from "../../lib/pulumi/backend.ts";
import { argumentProblem, UserError } from "../../lib/system/errors.ts";
import {
  adviseForStack,
  commandStackVariable,
  parseStackName,
} from "../../lib/pulumi/organization.ts";
import { print } from "../../lib/output/printable.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { allowedStackNames, isStackName, project } from "../../lib/naming/names.ts";
import { formatFlag, help } from "../commandLines/help.ts";
import type { CommandLine, Condition, Option, Options } from "../commandLines/types.ts";
import { main } from "../setup/main.ts";
import { rejectOptionsConsumedByNpm } from "../setup/npmOptions.ts";
import { findCluster } from "./clusters.ts";
import { loadDeclaredCluster } from "./declaredCluster.ts";
import { enginesOf, imageNeeds, namesEngineOrImages, pulumiEnvironment } from "./engineOfStack.ts";
import { refuseEmptyPassphrase } from "../backend/passphrase.ts";
import { defaultStack, followSelection, knownStacksHint } from "./selection.ts";
import { refuseLargeConfig, stackSettings } from "./settings.ts";
import {
  noState,
  readProgramState,
  readStack,
  refuseInvalid,
  refuseOtherProject,
  refuseUnusable,
  refuseWrongPassphrase,
  type Stack,
} from "./state.ts";

export interface Arguments<Own = Options> {
  /** The short name. */
  readonly stack: string;
  /** Its organization in Pulumi Cloud. Default: Pulumi's default organization. */
  readonly organization?: string | undefined;
  /** Whether the user chose the stack, by the option, by `PULUMI_STACK` or by selecting it; if not, it is `dev`. */
  readonly isNamed: boolean;
  readonly positionals: readonly string[];
  readonly options: {
    readonly [Name in keyof Own]: Own[Name] extends { multiple: true }
      ? readonly string[]
      : Own[Name] extends { value: string }
        ? string | undefined
        : boolean | undefined;
  };
}

const stackHelp = "default: PULUMI_STACK, else in a terminal the stack that you selected, else dev";

const commonOptions: Options = {
  ...(isInOtherProgram()
    ? { cluster: { value: "NAME", help: "the cluster, for example app; default: the only one" } }
    : { stack: { value: "NAME", help: stackHelp } }),
  help: { help: "prints this help" },
};

/** The stack that a command works on. Its environment is enough for what needs neither an engine nor base images. */
export interface CommandStack extends Stack {
  /** Installs what is missing, starts an engine if there is none, and returns the stack with all tools and base images. */
  readonly withTools: () => Promise<Stack>;
  /** Reloads the stack, for commands that show live changes. */
  readonly readAgain: () => Promise<CommandStack>;
}

interface Hooks<Own> {
  /** Runs before the stack is loaded. If it returns an exit code, the command ends with it. */
  readonly withoutStack?: (parsed: Arguments<Own>) => Promise<number | undefined>;
  /** Is called when the command fails, even if the stack's settings or state cannot be read. */
  readonly onError?: (parsed: Arguments<Own>, error: Error) => Promise<void>;
}

/**
 * Runs a command of the project with the user's arguments, on the stack's Docker engine.
 *
 * @param work returns the exit code.
 */
export function command<const Own extends Options>(
  line: CommandLine<Own>,
  work: (parsed: Arguments<Own> & CommandStack) => Promise<number>,
  { withoutStack, onError }: Hooks<Own> = {},
): Promise<void> {
  return main(async () => {
    const options = optionsOf(line);
    const takeValues = options.map(([name, { value }]) => [name, value !== undefined] as const);
    await rejectOptionsConsumedByNpm(scriptLine(line.name), Object.fromEntries(takeValues));
    let parsed = parseCommandLine(line, process.argv.slice(2));
    if (parsed === "help") {
      print(help(line, commonOptions));
      return 0;
    }
    try {
      if (!parsed.isNamed && !isInOtherProgram()) parsed = await withSelectedStack(parsed, line);
      const code = await withoutStack?.(parsed);
      if (code !== undefined) return code;
      const target = isInOtherProgram()
        ? await loadProgramCluster(parsed.isNamed ? parsed.stack : undefined, line)
        : await loadProjectStack(parsed, line);
      // A remote engine that hangs would be waited for twice. Setup and the program ask that one, before any change.
      const isSocket = target.engine.address.host.startsWith("unix:");
      if (isSocket && !holds(line.isOffline, parsed)) await refusePodman(target.engine);
      if (line.state === "usable") refuseUnusable(target);
      if (line.bringsUp) await refuseLargeConfig(target.stack, target.env);
      const invocation = { ...parsed, ...target };
      return await explainingFailure(line, parsed, target, () => work(invocation));
    } catch (error) {
      await onError?.(parsed, error as Error);
      throw error;
    }
  }, line.failure);
}

/** Runs the command. Causes that take a run of Pulumi to find are looked for only if it fails. */
async function explainingFailure(
  line: CommandLine,
  parsed: Arguments,
  target: Stack,
  work: () => Promise<number>,
): Promise<number> {
  let code = 1;
  try {
    return (code = await work());
  } catch (error) {
    if (error instanceof UserError && !line.takesNewStack && !isInOtherProgram())
      error.message += await knownStacksHint(target.stack, target.env);
    throw error;
  } finally {
    // Pulumi checks the passphrase before it changes anything, but does not say what to do.
    const hasDecrypted =
      !holds(line.skipsSecrets, parsed) && readRecordedState(target.resources).hasResources;
    const isUnchecked = target.exists && line.state === "usable" && !hasDecrypted;
    if (code !== 0 && isUnchecked) await refuseWrongPassphrase(target);
  }
}

async function loadProgramCluster(
  named: string | undefined,
  line: CommandLine,
): Promise<CommandStack> {
  const target = line.needsArguments
    ? await loadDeclaredCluster(named)
    : await loadRunningCluster(await findCluster(clientEngine(), named), line);
  adviseForStack(target.stack);
  return withoutSetup(target, line);
}

function withoutSetup(target: Stack, line: CommandLine): CommandStack {
  const readAgain = async () => withoutSetup(await loadRunningCluster(target.stack, line), line);
  return { ...target, withTools: () => Promise.resolve(target), readAgain };
}

/** Another program has no stack settings, so only commands that read the state learn of multiple engines. */
async function loadRunningCluster(stack: string, line: CommandLine): Promise<Stack> {
  const state = line.state === undefined ? noState : await readProgramState(stack);
  const listed = readRecordedState(state.resources).engineHosts;
  const settings = stackSettings({ [`${project}:engines`]: { value: JSON.stringify(listed) } });
  const engine = clientEngine();
  const engines = enginesFrom(settings.engines, engine);
  return { ...state, stack, env: process.env, settings, engine, engines };
}

async function withSelectedStack<Own extends Options>(
  parsed: Arguments<Own>,
  line: CommandLine,
): Promise<Arguments<Own>> {
  const env = await providePulumi(parsed.stack, line);
  const stack = await followSelection(
    env,
    holds(line.changesStack, parsed) ? line.name : undefined,
  );
  if (stack === undefined) return parsed;
  const selected = splitName(stack, "The selected stack's name");
  return { ...parsed, ...selected, isNamed: selected.stack !== defaultStack };
}

// Imported lazily, because the commands of another program do not need the setup.
const importSetup = () => import("../setup/toolchain.ts");

async function providePulumi(stack: string, { bringsUp }: CommandLine): Promise<NodeJS.ProcessEnv> {
  const setup = await importSetup();
  const isLocal = bringsUp && !namesEngineOrImages(stack);
  return (await (isLocal ? setup.pulumiToolsFirst() : setup.pulumiTools())).env;
}

async function loadProjectStack(parsed: Arguments, line: CommandLine): Promise<CommandStack> {
  const { stack, organization } = parsed;
  const fullName = organization === undefined ? stack : `${organization}/${stack}`;
  process.env[commandStackVariable] = fullName;
  const env = await providePulumi(stack, line);
  if (organization !== undefined && !hasOrganizations(env)) {
    throw new UserError(
      `Stack ${fullName} is in an organization, but the backend ${backendAddress(backendName(env))} has none. Log in to ` +
        `Pulumi Cloud, or use --stack ${stack}.`,
    );
  }
  refuseEmptyPassphrase(stackFileOf(stack), env);
  const configured = await readStack(stack, env, {
    needsState: line.state !== undefined,
    decrypts: !holds(line.skipsSecrets, parsed),
    ignoresProviderEngine: line.ignoresProviderEngine === true,
  });
  await refuseOtherProject(stack, env, configured);
  if (!line.takesInvalidState) refuseInvalid(configured);
  const engines = await enginesOf(stack, configured.settings, holds(line.isOffline, parsed));
  const target = { ...configured, ...engines, env: pulumiEnvironment(env, engines) };
  const needs = imageNeeds(target.settings, line.bringsUp === true);
  return {
    ...target,
    withTools: async () => {
      const tools = await (await importSetup()).toolchain(target.engine, needs);
      return { ...target, env: pulumiEnvironment(tools.env, target) };
    },
    readAgain: () => loadProjectStack(parsed, line),
  };
}

function holds(condition: Condition | undefined, { options }: Arguments): boolean {
  return condition === true || condition?.(options) === true;
}

export function parseCommandLine<const Own extends Options>(
  line: CommandLine<Own>,
  args: readonly string[],
): Arguments<Own> | "help" {
  const { values, positionals } = parse(line, args);
  const { help: isHelp, stack, cluster: stackName = stack, ...options } = values;
  if (isHelp === true) return "help";
  const { positionals: expected = [] } = line;
  const surplus = expected.at(-1)?.endsWith("...]") ? undefined : positionals[expected.length];
  if (surplus !== undefined) throw usageError(line, `Unexpected argument "${surplus}".`);
  const missing = expected[positionals.length];
  if (missing?.startsWith("[") === false) throw usageError(line, `${missing} is missing.`);
  return {
    ...stackOf(stackName as string | undefined),
    positionals,
    options: options as Arguments<Own>["options"],
  };
}

/** The stack's name from the option, or else from `PULUMI_STACK`, as in Pulumi. */
function stackOf(
  stackOption: string | undefined,
): Pick<Arguments, "stack" | "organization" | "isNamed"> {
  if (isInOtherProgram()) return { stack: stackOption ?? "", isNamed: stackOption !== undefined };
  const named = stackOption ?? (process.env["PULUMI_STACK"] || undefined);
  const source = stackOption === undefined ? "PULUMI_STACK" : "The stack's name";
  return { ...splitName(named ?? defaultStack, source), isNamed: named !== undefined };
}

function splitName(text: string, source: string): Pick<Arguments, "stack" | "organization"> {
  const { organization, project: namedProject = project, name } = parseStackName(text);
  if (!isStackName(name))
    throw new UserError(`${source} must consist of ${allowedStackNames}, but is "${name}".`);
  if (namedProject !== project)
    throw new UserError(
      `${source} must be NAME, ORG/NAME or ORG/${project}/NAME, but is "${text}".`,
    );
  return { stack: name, ...(organization !== undefined && { organization }) };
}

/** A path relative to the folder in which the user typed the command. */
export function resolveUserPath(path: string): string {
  return resolve(process.env["INIT_CWD"] ?? process.cwd(), path);
}

function parse(line: CommandLine, args: readonly string[]) {
  const options: ParseArgsOptionsConfig = {};
  for (const [name, { value, multiple = false }] of optionsOf(line)) {
    options[name] = {
      type: value === undefined ? "boolean" : "string",
      multiple,
      ...(multiple && { default: [] }),
      ...(name === "stack" && { short: "s" }),
    };
  }
  try {
    // The parser mistakes a negative number for an option, so prefix it with NUL, which no argument can contain.
    const escapedArgs = args.map((arg) => arg.replace(/^(?=-\.?\d)/, "\0"));
    const config = {
      args: escapedArgs,
      options,
      allowPositionals: true,
      allowNegative: true,
    } as const;
    const parsed = parseArgs(config);
    return JSON.parse(JSON.stringify(parsed), (_, value: unknown) =>
      typeof value === "string" ? value.replace("\0", "") : value,
    ) as typeof parsed;
  } catch (error) {
    throw usageError(line, argumentProblem(error));
  }
}

function usageError(line: CommandLine, message: string): UserError {
  const flags = optionsOf(line).map(([name, option]) => formatFlag(name, option));
  const names = [...(line.positionals ?? []), ...flags];
  return new UserError(`${message} The command accepts ${names.join(", ")}.`);
}

function optionsOf(line: CommandLine): [name: string, Option][] {
  return Object.entries({ ...line.options, ...commonOptions });
}
