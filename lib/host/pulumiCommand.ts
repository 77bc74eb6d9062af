/** The arguments of Pulumi's command line that change what the program does. */

export interface PulumiCommand {
  /** Undefined for `up` and `preview`, and if it is not known. */
  readonly operation: "refresh" | "destroy" | undefined;
  /** The file of the saved plan that an `up` applies. */
  readonly planFile: string | undefined;
}

/** Pulumi's own variable for the option `--plan`. */
export const planVariable = "PULUMI_OPTION_PLAN";

const operations: ReadonlyMap<string, PulumiCommand["operation"]> = new Map([
  ["refresh", "refresh"],
  ["destroy", "destroy"],
  ["down", "destroy"],
  ["dn", "destroy"],
]);

/**
 * An option's value can look like a command, as in `pulumi -s destroy up`. Ambiguous arguments count as `up`, which has
 * the most checks.
 */
export function parsePulumiArguments(args: readonly string[]): PulumiCommand {
  const mayBeUp = args.some((word) => ["up", "update", "watch", "preview"].includes(word));
  const operation = mayBeUp ? undefined : args.map((word) => operations.get(word)).find(Boolean);
  const plans = args.flatMap((word, index) =>
    word === "--plan" ? args.slice(index + 1, index + 2) : (/^--plan=(.*)$/s.exec(word)?.[1] ?? []),
  );
  return { operation, planFile: plans.at(-1) };
}
