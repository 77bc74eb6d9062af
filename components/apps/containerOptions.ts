/** How the setting `containerOptions` reaches the provider. */
import type { AppPlan, PlannedContainer } from "../../lib/apps/plan/app.ts";
import { specLabel } from "../../lib/naming/labels.ts";
import type { ContainerOptions } from "../../lib/settings/apps/containerOptions.ts";

/** The provider crashes in the next preview if `capabilities` has no entry. */
export function containerOptionArgs({
  capabilities,
  ...others
}: ContainerOptions): ContainerOptions {
  const hasEntries = Object.values(capabilities ?? {}).flat().length > 0;
  return { ...others, ...(hasEntries && { capabilities: capabilities! }) };
}

/**
 * The inputs that the provider must not compare. It reads them back as the engine has completed or rewritten them, and
 * would replace the container in every `up`. A real change of the options changes the container's spec.
 */
export function settledOptions(
  { app }: AppPlan,
  { spec, generation, recorded }: PlannedContainer,
): string[] {
  if (recorded?.labels.get(specLabel) !== spec || recorded.generation !== generation) return [];
  const names = Object.keys(app.containerOptions);
  // The engine adds a security option for `privileged`, and for a namespace of the host.
  return names.length > 0 ? [...new Set([...names, "securityOpts"])] : [];
}
