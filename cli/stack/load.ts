/** Loads the stack that a command works on: its settings, state and engines. */
import { readRecordedState } from "../../lib/cluster/state/recorded.ts";
import { clientEngine } from "../../lib/docker/engine.ts";
import { enginesFrom } from "../../lib/docker/storedEngines.ts";
import { backendAddress, backendName, hasOrganizations } from "../../lib/pulumi/backend.ts";
import { UserError } from "../../lib/system/errors.ts";
import { adviseForStack, commandStackVariable } from "../../lib/pulumi/organization.ts";
import { stackFileOf } from "../../lib/pulumi/projectFiles.ts";
import { project } from "../../lib/naming/names.ts";
import type { CommandLine, Options } from "../commandLines/types.ts";
import { findCluster } from "./clusters.ts";
import { loadDeclaredCluster } from "./declaredCluster.ts";
import { enginesOf, imageNeeds, namesEngineOrImages, pulumiEnvironment } from "./engineOfStack.ts";
import { refuseEmptyPassphrase } from "../backend/passphrase.ts";
import { defaultStack, followSelection } from "./selection.ts";
import { stackSettings } from "./settings.ts";
import { refuseInvalid, refuseOtherProject } from "./refusals.ts";
import { noState, readProgramState, readStack, type Stack } from "./state.ts";
import { type Arguments, holds, splitName } from "./arguments.ts";

/** The stack that a command works on. Its environment is enough for what needs neither an engine nor base images. */
export interface CommandStack extends Stack {
  /** Installs what is missing, starts an engine if there is none, and returns the stack with all tools and base images. */
  readonly withTools: () => Promise<Stack>;
  /** Reloads the stack, for commands that show live changes. */
  readonly readAgain: () => Promise<CommandStack>;
}

export async function loadProgramCluster(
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

export async function withSelectedStack<Own extends Options>(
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

export async function loadProjectStack(
  parsed: Arguments,
  line: CommandLine,
): Promise<CommandStack> {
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
