/**
 * Pulumi's own setting `pulumi:autonaming`, which names the resources that have no explicit name:
 * https://www.pulumi.com/docs/iac/concepts/resources/names/#autonaming-configuration
 */

interface Naming {
  readonly mode?: string;
  readonly pattern?: string;
  readonly providers?: Readonly<Record<string, Naming>>;
  readonly resources?: Readonly<Record<string, Naming>>;
}

/** The level of the setting that applies to a resource type. It has a mode or a pattern. */
export interface NamingRule extends Pick<Naming, "mode" | "pattern"> {
  /** The level's path below `pulumi:autonaming`; empty for the top level. */
  readonly path: string;
}

/** What an automatic name depends on, apart from its resource. */
export interface NamingContext {
  /** The value of `pulumi:autonaming` as JSON; undefined if it is not set. */
  readonly autonaming: string | undefined;
  readonly project: string;
  readonly stack: string;
}

export const dockerNamingPath = ".providers.docker";

const randomPart = /^(?:uuid|(?:hex|alphanum|string|num)\((\d+)\))$/;
const placeholder = /\$\{([^}]*)\}/g;
const uuidLength = 36;

/** The most specific rule for a type of the docker provider; undefined if there is none. */
export function namingRuleOf(type: string, autonaming = "{}"): NamingRule | undefined {
  const naming = JSON.parse(autonaming) as Naming;
  const docker = naming.providers?.["docker"];
  const levels: readonly NamingRule[] = [
    { ...docker?.resources?.[type], path: `${dockerNamingPath}.resources["${type}"]` },
    { ...docker, path: dockerNamingPath },
    { ...naming, path: "" },
  ];
  return levels.find(({ mode, pattern }) => (mode ?? pattern) !== undefined);
}

export function hasRandomPart({ mode, pattern = "" }: NamingRule): boolean {
  const expressions = [...pattern.matchAll(placeholder)].map(([, expression]) => expression!);
  return mode === "default" || expressions.some((expression) => randomPart.test(expression));
}

/**
 * The name that Pulumi would give a resource, with `x` for each random character. Placeholders for the organization
 * and the configuration are left out, so the real name is never shorter.
 */
export function automaticName(type: string, resource: string, context: NamingContext): string {
  const { autonaming, project, stack } = context;
  const pattern = namingRuleOf(type, autonaming)?.pattern ?? "${name}-${hex(7)}";
  const values = new Map(Object.entries({ name: resource, project, stack }));
  return pattern.replace(placeholder, (_, expression: string) => {
    const random = randomPart.exec(expression);
    return random ? "x".repeat(Number(random[1] ?? uuidLength)) : (values.get(expression) ?? "");
  });
}
