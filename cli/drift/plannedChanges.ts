/** The rows of `npm run drift` for what an `up` would change. */
import { resourcesOfCluster } from "../../lib/cluster/state/resources.ts";
import { isInOtherProgram } from "../../lib/pulumi/usage.ts";
import { UserError } from "../../lib/system/errors.ts";
import { offlineVariable } from "../../lib/cluster/preflight/offline.ts";
import {
  changedProperties,
  changesResource,
  nameOf,
  type PreviewStep,
  typeOf,
} from "../../lib/review/preview.ts";
import { runPreview } from "../preview/preview.ts";
import type { Stack } from "../stack/state.ts";
import { configurationRow, type DriftRow } from "./rows.ts";

/**
 * @param refreshFlags the options that make Pulumi refresh each resource first. If empty, the state is assumed to be
 * current.
 */
export async function plannedChanges({ stack, env }: Stack, refreshFlags: readonly string[]) {
  const isRefreshed = refreshFlags.length > 0;
  const variables = isRefreshed ? env : { ...env, [offlineVariable]: "true" };
  const { steps = [], error } = await runPreview({ stack, env: variables }, refreshFlags);
  if (error !== undefined) throw new UserError(error);
  return changesIn(
    isInOtherProgram() ? ownSteps(steps, stack) : steps,
    isRefreshed ? "different on the engine, or in the state" : "as the last `up` left it",
  );
}

/** The steps of another program's preview that belong to a cluster. */
export function ownSteps(steps: readonly PreviewStep[], cluster: string): PreviewStep[] {
  const all = steps.map((step) => ({
    ...step,
    outputs: (step.newState ?? step.oldState)?.inputs ?? {},
  }));
  return resourcesOfCluster(all, cluster);
}

/** The resources that a preview would change. Components are left out: their resources are listed. */
export function changesIn(steps: readonly PreviewStep[], found: string): DriftRow[] {
  return steps.filter(changesResource).map((step) => {
    const [type, name] = [typeOf(step), nameOf(step)];
    const isNew = step.op === "create";
    const properties = isNew ? [] : changedProperties(step);
    const reasons = properties.length === 0 ? "" : `: ${properties.join(", ")}`;
    const what = `${type.replace(/^.*:/, "")} ${name}`;
    return configurationRow(what, `to be ${step.op}d${reasons}`, isNew ? "missing" : found);
  });
}
