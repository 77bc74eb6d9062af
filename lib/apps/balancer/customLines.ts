/** Validates the custom lines with HAProxy itself, before anything is changed. */
import type { Engine } from "../../docker/engine.ts";
import type { SubnetPlan } from "../../docker/subnet.ts";
import type { BalancedApp } from "../../settings/apps/balancedApps.ts";
import type { Balancer } from "../../settings/apps/balancer.ts";
import { settingOf } from "./backends.ts";
import { balancerConfig } from "./config.ts";
import { queryBalancer, isStopped, type Refusal } from "./control.ts";

/**
 * @param container a balancer. Nothing is checked if it is not running.
 * @returns a sentence for each line that HAProxy refuses.
 */
export async function customLineErrors(
  engine: Engine,
  container: string,
  balancer: Balancer,
  apps: readonly BalancedApp[],
  subnet: Pick<SubnetPlan, "cidr" | "gateway">,
): Promise<string[]> {
  const owners = [balancer, ...apps].filter(({ haproxy }) => haproxy !== undefined);
  if (owners.length === 0) return [];
  // There may be no certificate yet.
  const config = balancerConfig({ ...balancer, tls: undefined, maintenance: false }, apps, subnet);
  const refusal = await queryBalancer(engine, container, { command: "check", config }).catch(
    (error: unknown) => {
      if (isStopped(error)) return null;
      throw error;
    },
  );
  if (refusal === null) return [];
  const errors = lineErrors(refusal.lines);
  if (errors.length > 0) return errors;
  return [`HAProxy refuses ${owners.map(settingOf).join(" or ")}: ${refusal.cause}`];
}

/** A sentence for each of these lines that a user wrote. */
export function lineErrors(lines: Refusal["lines"]): string[] {
  return lines.flatMap(({ text, reason }) => {
    const [, written, setting, number] = /^(.*) # (\S+), line (\d+)$/.exec(text) ?? [];
    if (written === undefined) return [];
    return `${setting!} has ${JSON.stringify(written)} in line ${number!}, which HAProxy refuses: ${reason}`;
  });
}
