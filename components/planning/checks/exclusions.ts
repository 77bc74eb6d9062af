/**
 * Refuses an `--exclude` of a resource that does not exist yet. Pulumi would record what depends on that resource, and then
 * reject its own state. It makes this check only for `--target`.
 *
 * Source: `validateSteps` in https://github.com/pulumi/pulumi/blob/v3.281.0/pkg/resource/deploy/step_generator.go
 */
import * as pulumi from "@pulumi/pulumi";
import { partsOf } from "../../../lib/naming/urn.ts";
import { matchesUrn } from "../../../lib/pulumi/pulumiCommand.ts";
import { type Cluster, withTransformation } from "../../runtime/cluster.ts";
import { readResources } from "../../runtime/identity.ts";
import { runError } from "../../runtime/inputError.ts";
import { knownValue } from "../../runtime/outputValues.ts";
import { pulumiCommand } from "../../runtime/pulumiInternals.ts";
import { isRefreshOrDestroy } from "../../runtime/runMode.ts";

/** @returns the cluster, whose resources are checked as they are declared. */
export async function withExclusionCheck(cluster: Cluster): Promise<Cluster> {
  const { excluded = [], hasDependents } = pulumiCommand();
  if (excluded.length === 0 || hasDependents || isRefreshOrDestroy()) return cluster;
  const recorded = new Set((await readResources()).map(({ urn }) => urn));
  const check = (urn: string) => {
    if (recorded.has(urn) || !excluded.some((pattern) => matchesUrn(pattern, urn))) return;
    throw runError(
      `--exclude matches ${partsOf(urn).name}, which does not exist yet, but other resources depend on it. Add ` +
        "`--exclude-dependents` to leave those out too.",
    );
  };
  const { parent } = cluster.options;
  const urns = new Map([[parent, parent && (await knownValue(parent.urn))]]);
  if (parent) check(urns.get(parent)!);
  return withTransformation(cluster, ({ resource, type, name, opts }) => {
    // A resource gets its URN only from Pulumi, which is too late.
    const above = urns.get(opts.parent);
    const parents = above === undefined ? [] : [...partsOf(above).parentTypes, partsOf(above).type];
    const types = [...parents, type].join("$");
    const urn = `urn:pulumi:${pulumi.getStack()}::${pulumi.getProject()}::${types}::${name}`;
    urns.set(resource, urn);
    // Pulumi never leaves a provider out.
    if (!type.startsWith("pulumi:providers:")) check(urn);
    return undefined;
  });
}
