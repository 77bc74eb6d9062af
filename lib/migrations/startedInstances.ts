/**
 * In state format 2, Pulumi itself starts an app's containers. Such a container keeps running until it changes, so its
 * declaration must stay as it is.
 */
import { isDeepStrictEqual } from "node:util";

interface Declared {
  readonly image: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly aliases: readonly string[];
  readonly files: ReadonlyMap<string, string>;
}

export function isUnchangedLegacy(
  previous: (Declared & { readonly isStartedByPulumi: boolean }) | undefined,
  declared: Declared,
): boolean {
  return (
    previous !== undefined &&
    previous.isStartedByPulumi &&
    previous.image === declared.image &&
    isDeepStrictEqual(previous.labels, declared.labels) &&
    isDeepStrictEqual(previous.files, declared.files) &&
    isDeepStrictEqual(previous.aliases.toSorted(), declared.aliases.toSorted())
  );
}

/** The balancer of that format finds an instance by an alias with its port. */
export function legacyAliases(alias: string, group: string, port: number | undefined): string[] {
  return [alias, ...(port === undefined ? [] : [`${port}.${alias}`]), group];
}
