import { hashOf } from "../../cluster/containers/description.ts";
import { withoutSecretValues } from "../../cluster/containers/userContainer.ts";
import { constraintsOf } from "../../cluster/swarm/plan.ts";
import { appLabel, appRole, groupLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { logging } from "../../serf/config.ts";
import type { App } from "../../settings/apps/app.ts";
import type { ServiceTraffic } from "../serviceTraffic.ts";
import { keptSpec } from "../../migrations/envFileSpecs.ts";
import { type PlannedAppService, sharedHost } from "./services.ts";

/** Seconds that Swarm has to remove a container. */
const removalTime = 30;

/** Unset settings get Docker's defaults, as they do for app containers on a single engine. */
export function describeAppTask(
  { group, app, on }: PlannedAppService,
  labels: Labels,
  version: string,
) {
  const { memory, cpus } = app.limits;
  return {
    ...(app.entrypoint.length > 0 && { entrypoint: app.entrypoint }),
    arguments: app.command,
    environment: app.environment,
    ...(Object.keys(app.secretEnvironment).length > 0 && {
      secretEnvironment: app.secretEnvironment,
    }),
    user: app.user,
    init: app.init,
    hostname: `${group}-{{.Task.Slot}}`,
    aliases: [group, sharedHost(group), ...app.aliases],
    labels: { ...labels, [roleLabel]: appRole, [groupLabel]: group, [appLabel]: version },
    // Deleting a service fails in the provider if a container still exists after the grace period, and Swarm removes a
    // container only some seconds after it exits. The app has no requests left by then.
    stopGrace: `${app.stopTimeout + removalTime}s`,
    limits: {
      ...(memory !== undefined && { memoryBytes: memory * 2 ** 20 }),
      ...(cpus !== undefined && { nanoCpus: Math.round(cpus * 1e9) }),
    },
    logDriver: { name: logging.driver, options: logging.options },
    constraints: constraintsOf({ on }),
  };
}

/**
 * The hash by which a service is recognized, and its variables. Other values in an env file replace the service too,
 * since the provider compares them.
 *
 * @param read the image and the IDs of the secrets and files that the tasks get.
 */
export function serviceSpec(
  read: readonly string[],
  task: ReturnType<typeof describeAppTask>,
  app: App,
  recordedWaits: readonly ServiceTraffic[],
): { readonly spec: string; readonly environment: App["environment"] } {
  const hashWith = (environment: App["environment"]) =>
    hashOf({ read, task: { ...task, environment } });
  const recordedSpecs = recordedWaits.flatMap(({ services }) => services).map(({ spec }) => spec);
  const kept = keptSpec(app, hashWith, recordedSpecs);
  if (kept !== undefined) return kept;
  // Swarm expands Go templates in variables.
  const literals = (app.fileVariables ?? []).map(
    (name) => [name, app.environment[name]!.replaceAll("{{", '{{"{{"}}')] as const,
  );
  return {
    spec: hashWith(withoutSecretValues(app)),
    environment: { ...app.environment, ...Object.fromEntries(literals) },
  };
}
