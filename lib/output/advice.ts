/**
 * The parts of messages that tell the reader what to type. The standalone program has a stack configuration, and either
 * npm scripts or `npx serf-cluster`. In another program, a cluster has arguments instead.
 */
import { commandStackVariable, inOrganization, runningStack } from "../pulumi/organization.ts";
import { isInstalled } from "../pulumi/packageFolder.ts";
import { isInOtherProgram } from "../pulumi/usage.ts";
import { packageRunner } from "../system/packageManager.ts";

/**
 * Each step names its stack: pasted without it, the command would change the default or the selected stack.
 *
 * @param stack in another program, the cluster's label. Default: that of the running script or program.
 */
export function stackOption(stack = runningStack()): string {
  return stack === undefined ? "" : `${byUsage("--stack", "--cluster")} ${stack}`;
}

function words(...parts: readonly (string | undefined)[]): string {
  return inOrganization(parts.filter(Boolean).join(" ").split(" ")).join(" ");
}

/** Chooses the wording for the standalone program, or for a program with `SerfCluster`. */
export function byUsage(standalone: string, inProgram: string): string {
  return isInOtherProgram() ? inProgram : standalone;
}

/** The deployment's name in a message, at the start of a sentence. */
export function stackTitle(name: string): string {
  return `${byUsage("Stack", "Cluster")} ${name}`;
}

/**
 * A `pulumi config` command. After an npm script, Pulumi itself may not be on the `PATH`.
 *
 * @param stack Default: that of the running script or program.
 */
export function configCommand(verb: "set" | "rm", args: string, stack?: string): string {
  const line = words("config", verb, byUsage(stackOption(stack), ""), args);
  const isAfterScript = commandStackVariable in process.env && !isInOtherProgram();
  return isAfterScript ? scriptLine("pulumi", line) : `pulumi ${line}`;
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

/** What the user types to run one of this project's commands: an npm script in a clone, otherwise through the package manager. */
export function scriptLine(name: string, args?: string): string {
  if (isInstalled) return words(packageRunner(), "serf-cluster", name, args);
  const script = ["start", "stop"].includes(name) ? `npm ${name}` : `npm run ${name}`;
  return args === undefined ? script : words(script, "--", args);
}

/** As {@link scriptLine}, in backticks. It is for the stack of the running script or program, unless `args` name one. */
export function ownCommand(name: string, args = ""): string {
  const needsStack = !["pulumi", "stacks"].includes(name) && !/(^| )--(stack|cluster) /.test(args);
  return `\`${scriptLine(name, words(needsStack ? stackOption() : "", args) || undefined)}\``;
}

/** @param stack Default: that of the running script or program. */
export function upCommand(stack?: string): string {
  return byUsage(ownCommand("start", stack && `--stack ${stack}`), "`pulumi up`");
}

/** @param stack Default: that of the running script or program. */
export function destroyCommand(stack?: string): string {
  return byUsage(ownCommand("stop", stack && `--stack ${stack}`), "`pulumi destroy`");
}

export function rollbackCommand(apps: readonly string[]): string {
  return ownCommand("rollback", apps.join(" "));
}
