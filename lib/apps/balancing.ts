/** The balancers' part in a release. */
import type { BalancedInstance } from "../settings/apps/balancedApps.ts";
import { balancerConfig } from "./balancer/config.ts";
import { deliverConfig, hasReadinessMarker, lineErrors } from "./balancer/deliver.ts";
import type { Labels } from "../naming/labels.ts";
import { onEngine } from "../docker/scope.ts";
import { dnsName, type InstanceContainer, instanceState } from "./instances.ts";
import type { AppRelease, Balancing } from "./releaseInput.ts";

/** @throws Error if a balancer's HAProxy refuses lines that users have set. A release asks it before it starts anything. */
export async function checkLines(balancing: Balancing | undefined): Promise<void> {
  if (balancing === undefined) return;
  const { balancers, settings, apps, subnet } = balancing;
  const found = await Promise.all(
    balancers.map(({ container, engine }) =>
      onEngine(engine, () => lineErrors(container, settings, apps, subnet)),
    ),
  );
  const faults = [...new Set(found.flat())];
  if (faults.length > 0) throw new Error(`${faults.join("\n")}\nNothing was released.`);
}

/** Gives all balancers the configuration with the instances of the release. */
export async function switchTraffic(
  { settings, subnet, apps, certificate, balancers }: Balancing,
  released: readonly AppRelease[],
  labels: Labels,
): Promise<void> {
  const directed = apps.map(async (app) => {
    const own = released.find(({ group }) => group === app.group);
    const instances = own?.instances.map((one) => balanced(one, own));
    return { ...app, instances: instances && (await Promise.all(instances)) };
  });
  const directedApps = await Promise.all(directed);
  // Two of them are on the same engine, and share its volumes.
  const { engine, ...place } = balancers[0]!;
  const containers = balancers.map(({ container }) => container);
  await onEngine(engine, async () => {
    // One that is alone listens for holders of its ports as well: they come with a second balancer, before the next release.
    const count = settings.count ?? ((await hasReadinessMarker(place.container)) ? 1 : undefined);
    const config = balancerConfig({ ...settings, count }, directedApps, subnet);
    await deliverConfig({ ...place, containers, config, certificate, labels });
  });
}

/**
 * How the balancer finds an instance: by its container, so that no other one gets its requests. Containers that come one after
 * the other are found by their member's name, also while one takes over.
 */
async function balanced(
  { id, member, container, engine }: InstanceContainer,
  { stopFirst, sharedVolumes }: AppRelease,
): Promise<BalancedInstance> {
  const { address, volumes } = await onEngine(engine, () =>
    instanceState(container, sharedVolumes),
  );
  const isAlone = volumes.length > 0 || stopFirst;
  return { id, host: isAlone ? `${member}.internal` : dnsName(container), address };
}
