/**
 * The last step of an `up` with apps. Pulumi runs the release only if its input has changed, but this runs every time.
 */
import type { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { checkedInstances } from "../../lib/apps/health.ts";
import { type ReleaseInput, releaseInputFrom } from "../../lib/apps/release/input.ts";
import { findUnhealthy } from "../../lib/apps/siteHealth.ts";
import { findServiceFailure, type ServiceTraffic } from "../../lib/apps/serviceTraffic.ts";
import type { Engine, Engines } from "../../lib/docker/engine.ts";
import type { Stored } from "../../lib/docker/storedEngines.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { isReadOnlyRun, isUnitTest } from "../runtime/runMode.ts";

/**
 * Fails unless the declared containers are released. Pulumi deletes nothing if the program fails, so the previous
 * containers stay.
 *
 * @param containers the IDs of the release's instances.
 */
export async function verifyRelease(
  release: local.Command,
  containers: readonly pulumi.Output<string>[],
): Promise<void> {
  // A user's unit test relies on the apps being declared when an output of the cluster resolves.
  if (isUnitTest()) await Promise.all(containers.map(knownValue));
  if (isReadOnlyRun()) return;
  // Pulumi returns no outputs for a resource that has failed, and the recorded ones for one that was left out.
  const input = await knownValue(release.stdin);
  const ids = await Promise.all(containers.map(knownValue));
  if (ids.some((id) => id !== undefined && !input?.includes(id))) {
    throw new pulumi.RunError(
      input === undefined
        ? "The release of the apps did not complete, so no container was deleted."
        : "The apps have new containers, but the release that starts them is not among the resources that this `up` may change. " +
            "Leave `--target` and `--exclude` out, or add `--target-dependents`. The previous containers keep running.",
    );
  }
}

/** Fails unless every app of these releases is healthy. */
export async function verifyHealth(
  [engine]: Engines,
  releases: readonly local.Command[],
): Promise<void> {
  if (isReadOnlyRun()) return;
  const texts = await Promise.all(releases.map(({ stdin }) => knownValue(stdin)));
  const inputs = texts
    .filter((text) => text !== undefined)
    .map((text) => releaseInputFrom(JSON.parse(text) as Stored<ReleaseInput>, engine));
  const instances = inputs.flatMap(({ apps }) => apps.flatMap(checkedInstances));
  refuseUnhealthy(await findUnhealthy(instances, inputs[0]?.balancing?.balancers));
}

/**
 * Fails unless every app that is a service of a Swarm is healthy.
 *
 * @param readinessWaits the last command of each app.
 * @param formed resolves when the cluster has formed.
 * @param secrets the values to mask in logs. A recorded wait may lack them.
 */
export async function verifyServices(
  engine: Engine,
  readinessWaits: readonly local.Command[],
  formed: pulumi.Output<unknown>,
  secrets: readonly string[],
): Promise<void> {
  if (isReadOnlyRun() || (await knownValue(formed)) === undefined) return;
  const failures = readinessWaits.map(async ({ stdin }) => {
    const input = await knownValue(stdin);
    if (input === undefined) return [];
    const service = JSON.parse(input) as ServiceTraffic;
    const failure = await findServiceFailure(engine, { ...service, secrets });
    return failure === undefined ? [] : [`groups.${service.group}.app: ${failure}`];
  });
  refuseUnhealthy((await Promise.all(failures)).flat());
}

function refuseUnhealthy(failures: readonly string[]): void {
  if (failures.length === 0) return;
  throw new pulumi.RunError(
    `The apps are deployed as declared, but these are down:\n${failures.join("\n")}\n` +
      "Fix the cause, and run `up` again. An instance whose container you remove is replaced.",
  );
}
