/** The balancers' part in a release. */
import type { BalancedInstance } from "../../settings/apps/balancedApps.ts";
import { balancerConfig } from "../balancer/config.ts";
import { customLineErrors } from "../balancer/customLines.ts";
import { deliverConfig, type Undo } from "../balancer/deliver.ts";
import type { Labels } from "../../naming/labels.ts";
import { heedsAgent } from "../healthCommand.ts";
import { dnsName, type InstanceContainer, instanceState } from "../instances.ts";
import type { AppRelease, Balancing } from "./input.ts";
import { stopsFirst } from "../stopFirst.ts";

/** @throws Error if HAProxy rejects custom configuration lines. A release checks them before it starts anything. */
export async function validateCustomLines(balancing: Balancing | undefined): Promise<void> {
  if (balancing === undefined) return;
  const { balancers, settings, apps, subnet } = balancing;
  const found = await Promise.all(
    balancers.map(({ container, engine }) =>
      customLineErrors(engine, container, settings, apps, subnet),
    ),
  );
  const errors = [...new Set(found.flat())];
  if (errors.length > 0) throw new Error(`${errors.join("\n")}\nNothing was released.`);
}

/**
 * Gives all balancers the configuration with the instances of the release.
 *
 * @returns a function that switches back to the previous configuration.
 */
export async function switchTraffic(
  { settings, subnet, apps, certificate, balancers }: Balancing,
  released: readonly AppRelease[],
  labels: Labels,
): Promise<Undo> {
  const directed = apps.map(async (app) => {
    const appRelease = released.find(({ group }) => group === app.group);
    if (appRelease === undefined) return app;
    const instances = appRelease.instances.map((instance) =>
      toBalancedInstance(instance, appRelease, app.check),
    );
    return { ...app, instances: await Promise.all(instances) };
  });
  const directedApps = await Promise.all(directed);
  // Multiple balancers are on the same engine and share their volumes.
  const { engine, ...target } = balancers[0]!;
  const containers = balancers.map(({ container }) => container);
  // A single balancer also listens for port proxies, which arrive with a second balancer, before the next release.
  const config = balancerConfig({ ...settings, count: settings.count ?? 1 }, directedApps, subnet);
  const instances = directedApps.flatMap(({ instances = [] }) => instances);
  const checked = Object.fromEntries(instances.map(({ host, address }) => [host, address]));
  const input = { ...target, containers, config, certificate, checked, labels };
  return await deliverConfig(engine, input);
}

/**
 * How the balancer addresses an instance: by container, so that no other container gets its requests. Containers that
 * cannot run side by side are addressed by their member's name, which stays valid during the handover.
 *
 * @param check the app's setting.
 */
export async function toBalancedInstance(
  { member, container, engine }: InstanceContainer,
  { stopFirst, sharedVolumes }: Pick<AppRelease, "stopFirst" | "sharedVolumes">,
  check: string | undefined,
): Promise<BalancedInstance> {
  const state = await instanceState(engine, container, sharedVolumes);
  const { hostname: id, address, volumes, stopTimeout, healthCommand } = state;
  const isExclusive = volumes.length > 0 || (await stopsFirst(stopFirst, engine, state));
  const host = isExclusive ? `${member}.internal` : dnsName(container);
  return { id, host, address, stopTimeout, hasAgent: heedsAgent(healthCommand, check) };
}
