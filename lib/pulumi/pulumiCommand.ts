/** The arguments of Pulumi's command line that change what the program does. */

export interface PulumiCommand {
  /** Undefined for `up` and `preview`, and if it is not known. */
  readonly operation: "refresh" | "destroy" | undefined;
  /** The file of the saved plan that an `up` applies. */
  readonly planFile: string | undefined;
  /** The file that replaces the stack's. Default: none. */
  readonly configFile?: string | undefined;
  /** The URNs and patterns of `--replace` and `--target-replace`. */
  readonly replaced: readonly string[];
  /** Whether it works on only some of the resources. Default: false. */
  readonly isTargeted?: boolean;
  /** The URNs and patterns of all resources that it may change. Default: any may change. */
  readonly targets?: readonly string[];
  /** The URNs and patterns of `--exclude`. Default: none. */
  readonly excluded?: readonly string[];
  /** Whether what depends on the targeted or excluded resources is so too. Default: false. */
  readonly hasDependents?: boolean;
  /** Whether Pulumi works on one resource at a time. Default: false. */
  readonly isSequential?: boolean;
}

/** Pulumi's own variable for an option. That of a list has commas. */
export function variableOf(option: string): string {
  return `PULUMI_OPTION_${option.slice(2).toUpperCase().replaceAll("-", "_")}`;
}

export const planVariable = variableOf("--plan");

export const destroyCommands = ["destroy", "down", "dn"];

/**
 * An option's value can look like a command, as in `pulumi -s destroy up`. Ambiguous arguments count as `up`, which has
 * the most checks.
 */
export function parsePulumiArguments(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): PulumiCommand {
  const mayBeUp = args.some((word) => ["up", "update", "watch", "preview"].includes(word));
  const commands = args.map((word) => (destroyCommands.includes(word) ? "destroy" : word));
  const operation = commands.find((word) => word === "refresh" || word === "destroy");
  const given = (option: string) =>
    args.flatMap((word, index) => {
      if (word === option) return args.slice(index + 1, index + 2);
      if (word.startsWith(`${option}=`)) return word.slice(option.length + 1);
      // The value of a short option may follow it directly.
      return option.length === 2 && word.startsWith(option) ? word.slice(2) : [];
    });
  const valuesOf = (...options: string[]) =>
    options
      .flatMap((option) => [...given(option), ...(env[variableOf(option)]?.split(",") ?? [])])
      .filter(Boolean);
  const isOn = (flag: string) =>
    args.includes(flag) || valuesOf(flag).some((value) => /^(1|true)$/i.test(value));
  const replaced = valuesOf("--replace", "--target-replace");
  const targets = [...given("-t"), ...valuesOf("--target", "--target-replace")];
  const excluded = [...given("-x"), ...valuesOf("--exclude")];
  const hasDependents = isOn(excluded.length > 0 ? "--exclude-dependents" : "--target-dependents");
  return {
    operation: mayBeUp ? undefined : operation,
    planFile: given("--plan").at(-1) ?? env[planVariable],
    configFile: given("--config-file").at(-1) ?? env[variableOf("--config-file")],
    replaced,
    ...(targets.length + excluded.length > 0 && { isTargeted: true }),
    ...(targets.length > 0 && !hasDependents && { targets: [...targets, ...replaced] }),
    ...(excluded.length > 0 && { excluded }),
    ...(hasDependents && { hasDependents }),
    ...([...given("-p"), ...valuesOf("--parallel")].includes("1") && { isSequential: true }),
  };
}

/**
 * Whether the command certainly leaves out a resource. Only Pulumi knows the dependents of those that it names.
 *
 * @param urn undefined for a new resource, of which only the name is known.
 */
export function isLeftOut(
  { targets, excluded = [] }: PulumiCommand,
  name: string,
  urn: string | undefined,
): boolean {
  if (urn !== undefined && excluded.some((pattern) => matchesUrn(pattern, urn))) return true;
  const mayMatch = (pattern: string) => {
    if (urn !== undefined) return matchesUrn(pattern, urn);
    const lastPart = pattern.split("::").at(-1)!;
    return lastPart.includes("**") || matchesUrn(lastPart, name);
  };
  return targets !== undefined && !targets.some(mayMatch);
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
