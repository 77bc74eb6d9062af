/** The grammar of a URN. It does not say what a resource is for; `lib/cluster/state/resources.ts` does. */

export interface UrnParts {
  readonly stack: string;
  readonly project: string;
  /** The types of the resource's parents, the outermost first. */
  readonly parentTypes: readonly string[];
  readonly type: string;
  readonly name: string;
}

export function partsOf(urn: string): UrnParts {
  const [stack = "", project = "", path = "", ...name] = urn.replace("urn:pulumi:", "").split("::");
  const types = path.split("$");
  return {
    stack,
    project,
    parentTypes: types.slice(0, -1),
    type: types.at(-1)!,
    name: name.join("::"),
  };
}
