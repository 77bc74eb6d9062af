/**
 * In Pulumi Cloud, `acme/dev` and `dev` are different stacks. Files, labels and containers have the short name, and so has the
 * code. The organization is added where a name goes to Pulumi, or into a command for the user to type.
 */

/** Names the stack of the running npm script, with its organization, also for the processes that the script starts. */
export const commandStackVariable = "SERF_COMMAND_STACK";

let programStack: string | undefined;

/** Names the stack of the standalone program or its helper script, which plain Pulumi may run with `--stack`. */
export function adviseForStack(stack: string): void {
  programStack = stack;
}

/** The stack of the running script or program. */
export function runningStack(): string | undefined {
  return process.env[commandStackVariable] ?? programStack;
}

/** Splits `NAME`, `ORG/NAME` or `ORG/PROJECT/NAME`. A self-managed backend calls its only organization `organization`. */
export function parseStackName(text: string) {
  const [, owner, project, name = text] = /^([\w.-]+)\/(?:([^/]+)\/)?([^/]+)$/.exec(text) ?? [];
  return { organization: owner === "organization" ? undefined : owner, project, name };
}

/** `ORG/NAME`, or `NAME` if the text has no organization. */
export function withoutProject(text: string): string {
  const { organization, name } = parseStackName(text);
  return organization === undefined ? name : `${organization}/${name}`;
}

/** Adds the running stack's organization to a short name. */
export function withOrganization(name: string): string {
  const { organization } = parseStackName(runningStack() ?? "");
  return organization === undefined || name.includes("/") ? name : `${organization}/${name}`;
}

/** Adds the running stack's organization to the stacks that the arguments of a command name. */
export function inOrganization(args: readonly string[]): string[] {
  const namesStack = (index: number) =>
    / (--stack|--dest|stack init|stack rename)$/.test(` ${args.slice(0, index).join(" ")}`);
  return args.map((word, index) => (namesStack(index) ? withOrganization(word) : word));
}
