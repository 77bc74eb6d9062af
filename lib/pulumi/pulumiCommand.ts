/** The arguments of Pulumi's command line that change what the program does. */

export interface PulumiCommand {
  /** Undefined for `up` and `preview`, and if it is not known. */
  readonly operation: "refresh" | "destroy" | undefined;
  /** The file of the saved plan that an `up` applies. */
  readonly planFile: string | undefined;
  /** The URNs and patterns of `--replace` and `--target-replace`. */
  readonly replaced: readonly string[];
  /** Whether it works on only some of the resources. Default: false. */
  readonly isTargeted?: boolean;
  /** The URNs and patterns of all resources that it may change. Default: any may change. */
  readonly targets?: readonly string[];
}

/** Pulumi's own variable for the option `--plan`. */
export const planVariable = "PULUMI_OPTION_PLAN";

/** Pulumi's own variables for `--replace` and `--target-replace`, each a list with commas. */
export const replaceVariables = ["PULUMI_OPTION_REPLACE", "PULUMI_OPTION_TARGET_REPLACE"];

/** Pulumi's own variables for the options that leave resources out. */
export const targetVariables = ["TARGET", "TARGET_REPLACE", "EXCLUDE"].map(
  (option) => `PULUMI_OPTION_${option}`,
);

export const destroyCommands = ["destroy", "down", "dn"];

/**
 * An option's value can look like a command, as in `pulumi -s destroy up`. Ambiguous arguments count as `up`, which has
 * the most checks.
 */
export function parsePulumiArguments(args: readonly string[]): PulumiCommand {
  const mayBeUp = args.some((word) => ["up", "update", "watch", "preview"].includes(word));
  const commands = args.map((word) => (destroyCommands.includes(word) ? "destroy" : word));
  const operation = commands.find((word) => word === "refresh" || word === "destroy");
  const valuesOf = (option: string) =>
    args.flatMap((word, index) => {
      if (word === option) return args.slice(index + 1, index + 2);
      return word.startsWith(`${option}=`) ? word.slice(option.length + 1) : [];
    });
  const replaced = [...valuesOf("--replace"), ...valuesOf("--target-replace")];
  const targets = ["-t", "--target", "--target-replace"].flatMap(valuesOf);
  const isTargeted = targets.length + valuesOf("--exclude").length > 0;
  const hasDependents = args.some((word) => word.startsWith("--target-dependents"));
  return {
    operation: mayBeUp ? undefined : operation,
    planFile: valuesOf("--plan").at(-1),
    replaced,
    ...(isTargeted && { isTargeted }),
    ...(targets.length > 0 && !hasDependents && { targets: [...targets, ...replaced] }),
  };
}

/** False only if the command certainly leaves out the resource with this name. */
export function mayBeTargeted({ targets }: PulumiCommand, name: string): boolean {
  const lastParts = targets?.map((pattern) => pattern.split("::").at(-1)!);
  return lastParts?.some((part) => part.includes("**") || matchesUrn(part, name)) ?? true;
}

/**
 * Whether a URN matches a pattern, in which `**` stands for anything, and `*` for anything without a colon.
 *
 * Source: `UrnTargets` in https://github.com/pulumi/pulumi/blob/v3.276.0/pkg/resource/deploy/deployment.go
 */
export function matchesUrn(pattern: string, urn: string): boolean {
  const wildcards: Readonly<Record<string, string>> = { "**": ".*", "*": "[^:]*" };
  const source = pattern.replace(/\*\*|\W/g, (token) => wildcards[token] ?? `\\${token}`);
  return new RegExp(`^${source}$`).test(urn);
}
