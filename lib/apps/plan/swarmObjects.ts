import type { SwarmObject } from "../../cluster/swarm/nameLimits.ts";
import { appServiceName, type Names } from "../../naming/names.ts";
import { secretType, serviceConfigType, serviceType } from "../../naming/resourceTypes.ts";
import { secretsOf } from "../../settings/program/usedSecrets.ts";
import type { Settings } from "../../settings/types.ts";
import { readUploads } from "../../cluster/files/uploads.ts";
import { planAppServices, type PlannedAppService } from "./services.ts";

/** The keys of the setting `secrets` that apps and the balancer use, each once. */
export function usedSecrets({ groups, balancer }: Settings): string[] {
  const ofApps = groups.flatMap(({ app }) => (app ? secretsOf(app) : []));
  const keys = new Set([...ofApps, balancer?.tls?.certificate]);
  return [...keys].filter((key) => key !== undefined);
}

/** The services, configs and secrets that the apps have if Swarm runs them. */
export function appObjects(
  settings: Settings,
  { prefix }: Names,
  nameOf: (resource: string) => string,
): SwarmObject[] {
  const objectsOf = ({ group, app }: PlannedAppService): SwarmObject[] => {
    const setting = `groups.${group}`;
    return [
      { type: serviceType, resource: appServiceName(prefix, group), setting },
      ...readUploads(app).map((_, index): SwarmObject => {
        const resource = nameOf(`${group}-app-file-${index + 1}`);
        return { type: serviceConfigType, resource, setting };
      }),
    ];
  };
  return [
    ...planAppServices(settings.groups).flatMap(objectsOf),
    ...usedSecrets(settings).map((key): SwarmObject => {
      const resource = nameOf(`app-secrets-${key}`);
      return { type: secretType, resource, setting: `secrets.${key}` };
    }),
  ];
}
