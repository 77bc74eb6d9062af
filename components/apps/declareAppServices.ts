import { certificateFile } from "../../lib/apps/balancer/frontends.ts";
import { planAppServices } from "../../lib/apps/plan/services.ts";
import { assignments } from "../../lib/cluster/containers/userContainer.ts";
import { taskFile } from "../../lib/cluster/swarm/description.ts";
import { maskedValues } from "../../lib/docker/secrets.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { optionsAfter } from "../planning/model/stackPlan.ts";
import type { SwarmBase, SwarmLayer } from "../swarm/declareServices.ts";
import type { SwarmSecret } from "../swarm/files.ts";
import { AppService } from "./appService.ts";
import { verifyServices } from "./completion.ts";
import type { AppsPlan } from "./layer.ts";
import { UserSecrets } from "./userSecrets.ts";

/** Declares the apps as services of a Swarm, as `declareApps` does for containers. */
export function declareAppServices(plan: AppsPlan, base: SwarmBase): SwarmLayer {
  const { engines, link, nameOf, settings } = plan;
  const hasSecrets = Object.keys(settings.secrets).length > 0;
  const userSecrets = hasSecrets ? new UserSecrets(nameOf("app-secrets"), plan, link) : undefined;
  const secrets = userSecrets?.byName ?? new Map<string, SwarmSecret>();
  const apps = new Map<string, AppService>();
  for (const service of planAppServices(settings.groups)) {
    const before = service.app.after.map((other) => apps.get(other)?.healthy);
    const options = optionsAfter(plan, base.network.ready, base.login, ...before);
    const name = nameOf(`${service.group}-app`);
    apps.set(service.group, new AppService(name, { service, plan, base, secrets }, options));
  }
  const masked = settings.groups.flatMap(({ app }) =>
    maskedValues(assignments(app?.environment ?? {})),
  );
  const services = [...apps.values()];
  const certificate = secrets.get(settings.balancer?.tls?.certificate ?? "");
  const balancer = {
    secrets: certificate ? [{ ...certificate, ...taskFile(certificateFile) }] : [],
    dependsOn: services.map(({ healthy }) => healthy),
  };
  return {
    groups: new Map(settings.balancer ? [[balancerGroup, balancer]] : []),
    finish: (formation) => ({
      resources: [userSecrets, ...services],
      isDone: verifyServices(
        engines[0],
        services.map((app) => app.serve(formation)),
        formation.printed,
        [...Object.values(settings.secrets), ...masked],
      ),
    }),
  };
}
