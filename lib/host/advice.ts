/**
 * The parts of messages that tell the reader what to type. The standalone program has a stack configuration, and either
 * npm scripts or `npx serf-cluster`. In another program, a cluster has arguments instead.
 */
import { isInstalled } from "./packageFolder.ts";
import { isInOtherProgram } from "./usage.ts";

/** Names the stack of the running npm script, also for the processes that it starts. */
export const commandStackVariable = "SERF_COMMAND_STACK";

/** Chooses the wording for the standalone program, or for a program with `SerfCluster`. */
export function byUsage(standalone: string, inProgram: string): string {
  return isInOtherProgram() ? inProgram : standalone;
}

/** The deployment's name in a message, at the start of a sentence. */
export function stackTitle(name: string): string {
  return `${byUsage("Stack", "Cluster")} ${name}`;
}

/** A `pulumi config` command. After an npm script, Pulumi itself may not be on the `PATH`, and has no stack selected. */
export function configCommand(verb: "set" | "rm", args: string): string {
  const stack = isInOtherProgram() ? undefined : process.env[commandStackVariable];
  return stack === undefined
    ? `pulumi config ${verb} ${args}`
    : scriptLine("pulumi", `config ${verb} --stack ${stack} ${args}`);
}

/** The command or argument that sets a value, in backticks. */
export function assignment(key: string, value: string | number | boolean): string {
  const text = String(value);
  return `\`${byUsage(configCommand("set", `${pathOption(key)}${key} ${text}`), `${key}: ${text}`)}\``;
}

/** As {@link assignment}, with a verb. */
export function setAdvice(key: string, value: string | number | boolean): string {
  return `${byUsage("run", "set")} ${assignment(key, value)}`;
}

export function unsetAdvice(key: string): string {
  return byUsage(
    `run \`${configCommand("rm", `${pathOption(key)}${key}`)}\``,
    `leave out \`${key}\``,
  );
}

function pathOption(key: string): string {
  return key.includes(".") ? "--path " : "";
}

/** What the user types to run one of this project's commands: an npm script in a clone, otherwise through `npx`. */
export function scriptLine(name: string, args?: string): string {
  if (isInstalled) return ["npx serf-cluster", name, args].filter(Boolean).join(" ");
  const script = ["start", "stop"].includes(name) ? `npm ${name}` : `npm run ${name}`;
  return args === undefined ? script : `${script} -- ${args}`;
}

/** As {@link scriptLine}, in backticks. */
export function ownCommand(name: string, args?: string): string {
  return `\`${scriptLine(name, args)}\``;
}

/** @param stack omit it if the stack is clear from the context. */
export function upCommand(stack?: string): string {
  return byUsage(ownCommand("start", stack && `--stack ${stack}`), "`pulumi up`");
}

/** Names the stack of the running npm script: pasted without it, the command would destroy the default stack. */
export function destroyCommand(): string {
  const stack = process.env[commandStackVariable];
  return byUsage(ownCommand("stop", stack && `--stack ${stack}`), "`pulumi destroy`");
}

/** Names the stack as {@link destroyCommand} does. */
export function rollbackCommand(apps: readonly string[]): string {
  const stack = process.env[commandStackVariable];
  return ownCommand("rollback", [...(stack ? ["--stack", stack] : []), ...apps].join(" "));
}
