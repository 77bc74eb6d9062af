/**
 * An upgrade replaces no app's instance, so a state of any format may have one from an early format. Such a container keeps
 * running until it changes, and its declaration must stay as it is.
 */
import { isDeepStrictEqual } from "node:util";
import { appRole, roleLabel } from "../naming/labels.ts";
import { labelIn, listIn, type Outputs } from "../naming/resourceTypes.ts";

export interface InstanceTraces {
  /** Whether Pulumi started it, as in state format 2. */
  readonly isStartedByPulumi: boolean;
  /** Whether its executable files have the provider's mode, as up to state format 5. */
  readonly hasProviderModes: boolean;
}

export function instanceTraces({ start, uploads }: Outputs): InstanceTraces {
  const hasProviderModes = listIn(uploads).some(({ executable }) => executable === true);
  return { isStartedByPulumi: start !== false, hasProviderModes };
}

/** With `--replace`, Pulumi would start an instance of format 2 beside the old one. Undefined for any other container. */
export function whyInstanceStays(outputs: Outputs): string | undefined {
  return labelIn(outputs, roleLabel) === appRole && outputs["start"] === true
    ? "an app of an early version is only released safely after a change of its settings"
    : undefined;
}

interface Declared {
  readonly image: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly aliases: readonly string[];
  readonly files: ReadonlyMap<string, string>;
}

/** Whether an instance of format 2 keeps running. */
export function isUnchangedLegacy(
  previous: (Declared & InstanceTraces) | undefined,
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

/** The balancer of format 2 finds an instance by an alias with its port. */
export function legacyAliases(alias: string, group: string, port: number | undefined): string[] {
  return [alias, ...(port === undefined ? [] : [`${port}.${alias}`]), group];
}

/** In formats 2 and 3 an instance has its group's name as an alias, so the group cannot have a proxy beside it. */
export function hasGroupName(
  instance: Pick<Declared, "aliases"> | undefined,
  group: string,
): boolean {
  return instance?.aliases.includes(group) ?? false;
}
