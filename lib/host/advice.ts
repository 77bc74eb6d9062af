/**
 * The parts of messages that tell the reader what to type. The standalone program has a stack configuration and npm scripts. In a
 * program that has installed this package, a cluster has arguments instead.
 */
import { isInstalled } from "./packageFolder.ts";

/** Names the stack of the running npm script, also for the processes that it starts. */
export const commandStackVariable = "SERF_COMMAND_STACK";

/** Chooses the wording for the standalone program, or for a program with `SerfCluster`. */
export function byUsage(standalone: string, inProgram: string): string {
  return isInstalled ? inProgram : standalone;
}

/** The deployment's name in a message, at the start of a sentence. */
export function stackTitle(name: string): string {
  return `${byUsage("Stack", "Cluster")} ${name}`;
}

/** A `pulumi config` command. After an npm script, Pulumi itself may not be on the `PATH`, and has no stack selected. */
export function configCommand(verb: "set" | "rm", args: string): string {
  const stack = isInstalled ? undefined : process.env[commandStackVariable];
  return stack === undefined
    ? `pulumi config ${verb} ${args}`
    : `npm run pulumi -- config ${verb} --stack ${stack} ${args}`;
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

/** One of the commands available both as an npm script and through `npx`, with its arguments, in backticks. */
export function ownCommand(line: string): string {
  return `\`${byUsage("npm run", "npx serf-cluster")} ${line}\``;
}

/** @param stack omit it if the stack is clear from the context. */
export function upCommand(stack?: string): string {
  return byUsage(
    `\`npm start${stack === undefined ? "" : ` -- --stack ${stack}`}\``,
    "`pulumi up`",
  );
}

export function destroyCommand(): string {
  return byUsage("`npm stop`", "`pulumi destroy`");
}
