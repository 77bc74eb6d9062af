/** The updates that the commands run, without a prompt. */
import { withDiagnosticsLast } from "./diagnosticsLast.ts";
import { defaultOutput, pulumi } from "./run.ts";

export async function deploy(
  command: "up" | "destroy" | "refresh",
  stack: string,
  env: NodeJS.ProcessEnv,
  ...options: readonly string[]
): Promise<number> {
  const args = deployArguments(command, stack, env, options);
  return await withDiagnosticsLast((write) => pulumi(args, env, defaultOutput(write)));
}

export function deployArguments(
  command: string,
  stack: string,
  env: NodeJS.ProcessEnv,
  options: readonly string[],
): string[] {
  const flags = ["--yes", "--skip-preview", "--suppress-outputs", ...options];
  return [command, ...flags, ...parallelism(env), "--stack", stack];
}

/**
 * Raises the number of resources that Pulumi works on at once, by default 4 per core: most of the time it
 * waits for the engine, or a few seconds for an agent to leave. The user may have set another number, or
 * engineOfStack.ts for an engine behind SSH.
 */
export function parallelism(env: NodeJS.ProcessEnv): string[] {
  return env["PULUMI_PARALLEL"] ? [] : ["--parallel", "32"];
}
