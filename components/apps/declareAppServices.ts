import { certificateFile } from "../../lib/apps/balancer/frontends.ts";
import { planAppImage } from "../../lib/apps/plan/images.ts";
import { planAppServices } from "../../lib/apps/plan/services.ts";
import { usedSecrets } from "../../lib/apps/plan/swarmObjects.ts";
import { assignments } from "../../lib/cluster/containers/userContainer.ts";
import { taskFile } from "../../lib/cluster/swarm/description.ts";
import { maskedValues } from "../../lib/docker/secrets.ts";
import { appServiceName } from "../../lib/naming/names.ts";
import { secretsOf } from "../../lib/settings/program/usedSecrets.ts";
import type { App } from "../../lib/settings/apps/app.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import { optionsAfter } from "../planning/model/stackPlan.ts";
import type { SwarmBase, SwarmLayer } from "../swarm/declareServices.ts";
import type { SwarmSecret } from "../swarm/files.ts";
import { serviceAuth } from "../swarm/registryLogin.ts";
import { AppService } from "./appService.ts";
import { verifyServices } from "./completion.ts";
import type { AppsPlan } from "./layer.ts";
import { UserSecrets } from "./userSecrets.ts";

/** Declares the apps as services of a Swarm, as `declareApps` does for containers. */
export function declareAppServices(
  plan: AppsPlan,
  { network, login, running }: SwarmBase,
): SwarmLayer {
  const { engines, link, labels, names, nameOf, recordedApps, settings } = plan;
  const userSecrets = declareUserSecrets(plan);
  const secrets = userSecrets?.byName ?? new Map<string, SwarmSecret>();
  const apps = new Map<string, AppService>();
  for (const service of planAppServices(settings.groups)) {
    const { group, app } = service;
    const resource = appServiceName(names.prefix, group);
    const args = {
      service,
      image: planAppImage(plan, service),
      engine: { ...engines[0], link },
      resource,
      network: { id: network.id, name: names.network },
      secrets,
      secretValues: [
        ...secretsOf(app).map((name) => settings.secrets[name]!),
        ...maskedValuesOf(app),
      ],
      recordedWaits: recordedApps.serviceWaits,
      auth: serviceAuth(plan, resource, app.image),
      recordedArguments: recordedApps.appArguments.get(resource),
      running,
      hasBalancer: settings.balancer !== undefined,
      timeout: settings.convergenceTimeout,
      labels,
    };
    const before = app.after.map((other) => apps.get(other)?.healthy);
    apps.set(
      group,
      new AppService(
        nameOf(`${group}-app`),
        args,
        optionsAfter(plan, network.ready, login, ...before),
      ),
    );
  }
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
        [
          ...Object.values(settings.secrets),
          ...settings.groups.flatMap(({ app }) => (app ? maskedValuesOf(app) : [])),
        ],
      ),
    }),
  };
}

function maskedValuesOf({ environment }: App): string[] {
  return maskedValues(assignments(environment));
}

function declareUserSecrets(plan: AppsPlan): UserSecrets | undefined {
  const { secrets } = plan.settings;
  if (Object.keys(secrets).length === 0) return undefined;
  const args = {
    secrets: new Map(usedSecrets(plan.settings).map((name) => [name, secrets[name]!])),
    labels: plan.labels,
  };
  return new UserSecrets(plan.nameOf("app-secrets"), args, optionsAfter(plan));
}
