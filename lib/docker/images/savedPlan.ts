/** What a saved plan says about the images of apps and workloads, whose tags may have moved since it was reviewed. */
import { readFileSync } from "node:fs";
import { imageType, unknownString } from "../../naming/resourceTypes.ts";
import { isMap, parseJson } from "../../host/json.ts";

/** Source: https://github.com/pulumi/pulumi/blob/v3.276.0/sdk/go/common/apitype/plan.go */
interface InputDiff {
  readonly adds?: Readonly<Record<string, unknown>>;
  readonly updates?: Readonly<Record<string, unknown>>;
  readonly deletes?: readonly string[];
}

/** Undefined if the file cannot be read; Pulumi says why. */
export function readSavedPlan(file: string): unknown {
  try {
    return parseJson(readFileSync(file, "utf8"));
  } catch {
    return undefined;
  }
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
  const plans = isMap(plan) && isMap(plan["resourcePlans"]) ? plan["resourcePlans"] : {};
  const [, found] =
    Object.entries(plans).find(([urn]) => urn.endsWith(`$${imageType}::${resource}`)) ?? [];
  if (!isMap(found) || !isMap(found["goal"])) return undefined;
  const { adds, updates, deletes }: InputDiff = found["goal"]["inputDiff"] ?? {};
  if (Array.isArray(deletes) && deletes.includes("pullTriggers")) return [];
  const triggers = adds?.["pullTriggers"] ?? updates?.["pullTriggers"] ?? recorded;
  const isKnown = (value: unknown) => typeof value === "string" && value !== unknownString;
  return Array.isArray(triggers) && triggers.every(isKnown) ? (triggers as string[]) : undefined;
}
