/**
 * What a saved plan says about containers and images. Tags may have moved since it was reviewed, and the settings
 * that other resources provide were not known then. A member that crashes may have been up or down at that moment.
 */
import { isComponentType } from "../../naming/identity.ts";
import { partsOf, type UrnParts } from "../../naming/urn.ts";
import { tryReadFile } from "../../system/optionalFiles.ts";
import { containerType, imageType, unknownString } from "../../naming/resourceTypes.ts";
import { isMap, parseJson } from "../../system/json.ts";

/** Source: https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/go/common/apitype/plan.go */
interface InputDiff {
  readonly adds?: Readonly<Record<string, unknown>>;
  readonly updates?: Readonly<Record<string, unknown>>;
  readonly deletes?: readonly string[];
}

/** Undefined if the file cannot be read; Pulumi says why. */
export function readSavedPlan(file: string): unknown {
  return parseJson(tryReadFile(file) ?? "");
}

/**
 * The `pullTriggers` that a plan allows for an image; undefined if it allows any.
 *
 * @param resource the name of the image's resource.
 * @param recorded its triggers in the state.
 */
export function plannedTriggers(
  plan: unknown,
  resource: string,
  recorded: readonly string[],
): readonly string[] | undefined {
  const diff = inputDiffOf(plan, imageType, resource);
  if (diff === undefined) return undefined;
  const { adds, updates, deletes } = diff;
  if (Array.isArray(deletes) && deletes.includes("pullTriggers")) return [];
  const triggers = adds?.["pullTriggers"] ?? updates?.["pullTriggers"] ?? recorded;
  const isKnown = (value: unknown) => typeof value === "string" && value !== unknownString;
  return Array.isArray(triggers) && triggers.every(isKnown) ? (triggers as string[]) : undefined;
}

/**
 * Whether a plan replaces an image because it does not know its name. Pulumi fails if a planned replacement does not
 * happen, so the program has to cause it even if the name turns out to be the same.
 */
export function hasUnknownName(plan: unknown, resource: string): boolean {
  return inputDiffOf(plan, imageType, resource)?.updates?.["name"] === unknownString;
}

/** As {@link hasUnknownName}, for a container whose label is unknown because one of its settings is. */
export function hasUnknownLabel(plan: unknown, resource: string, label: string): boolean {
  return plannedLabel(plan, resource, label) === unknownString;
}

/** A label of a container that the plan replaces with other labels; undefined for any other container. */
export function plannedLabel(plan: unknown, resource: string, label: string): unknown {
  const labels = inputDiffOf(plan, containerType, resource)?.updates?.["labels"];
  return [labels]
    .flat()
    .filter(isMap)
    .find((item) => item["label"] === label)?.["value"];
}

/** Undefined if the plan does not have the resource. */
function inputDiffOf(plan: unknown, type: string, resource: string): InputDiff | undefined {
  const plans = isMap(plan) && isMap(plan["resourcePlans"]) ? plan["resourcePlans"] : {};
  const isWanted = (parts: UrnParts) =>
    parts.type === type && parts.name === resource && parts.parentTypes.some(isComponentType);
  const [, found] = Object.entries(plans).find(([urn]) => isWanted(partsOf(urn))) ?? [];
  if (!isMap(found) || !isMap(found["goal"])) return undefined;
  return found["goal"]["inputDiff"] ?? {};
}
