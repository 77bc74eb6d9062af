import { constraintsOf } from "../../cluster/swarm/plan.ts";
import { appLabel, appRole, groupLabel, type Labels, roleLabel } from "../../naming/labels.ts";
import { logging } from "../../serf/config.ts";
import { type PlannedAppService, sharedHost } from "./services.ts";

/** Seconds that Swarm has to remove a container. */
const removalTime = 30;

/** What the settings leave open is the engine's default, as for the containers of apps on one engine. */
export function describeAppTask(
  { group, app, on }: PlannedAppService,
  labels: Labels,
  version: string,
) {
  const { memory, cpus } = app.limits;
  return {
    arguments: app.command,
    environment: app.environment,
    ...(Object.keys(app.secretEnvironment).length > 0 && {
      secretEnvironment: app.secretEnvironment,
    }),
    user: app.user,
    init: app.init,
    hostname: `${group}-{{.Task.Slot}}`,
    aliases: [group, sharedHost(group)],
    labels: { ...labels, [roleLabel]: appRole, [groupLabel]: group, [appLabel]: version },
    // When the provider deletes a service, it fails if a container is still there then. Swarm removes one some seconds after
    // its end. An app has no requests any more by that time.
    stopGrace: `${app.stopTimeout + removalTime}s`,
    limits: {
      ...(memory !== undefined && { memoryBytes: memory * 2 ** 20 }),
      ...(cpus !== undefined && { nanoCpus: Math.round(cpus * 1e9) }),
    },
    logDriver: { name: logging.driver, options: logging.options },
    constraints: constraintsOf({ on }),
  };
}
