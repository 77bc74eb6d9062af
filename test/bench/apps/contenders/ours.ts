import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  appRole,
  groupLabel,
  portProxyRole,
  roleLabel,
  stackLabel,
} from "../../../../lib/naming/labels.ts";
import { project } from "../../../../lib/naming/names.ts";
import { stack } from "../../support/place.ts";
import { configurationOf, type ProjectCopy } from "../../support/projectCopy.ts";
import { pulumi } from "../../support/pulumi.ts";
import { type AppContender, running } from "../contender.ts";
import { routeOf } from "../haproxyConfig.ts";
import { balancerPort, webImage, webPort } from "../names.ts";

/** This project with plain Pulumi commands. One balancer is the default. */
export function ours({ dir, env }: ProjectCopy, balancerCount: 1 | 2): AppContender {
  const backend = join(dir, "..", "state-of-apps");
  const { init, up, destroy } = pulumi({ cwd: dir, project, stack, backend, env });
  const groups: Record<string, object> = {};
  const balancer = { port: balancerPort, count: balancerCount, maxConnections: 2000 };
  const apply = async () => {
    const settings = configurationOf({ joiners: 0, groups, balancer });
    const isNew = (await mkdir(backend, { recursive: true })) !== undefined;
    if (isNew) await init();
    await writeFile(join(dir, `Pulumi.${stack}.yaml`), settings);
    await up();
  };
  const containers = (group: string, role: string) => () =>
    running(`${stackLabel}=${stack}`, `${groupLabel}=${group}`, `${roleLabel}=${role}`);
  return {
    name: balancerCount === 1 ? "ours" : "ours, two balancers",
    deploy: ({ app, count, version }) => {
      const settings = { image: webImage(version), port: webPort, startTimeout: 15 };
      groups[app] = { count, app: { ...settings, ...routeOf(app) } };
      return apply();
    },
    instances: containers("web", appRole),
    balancers: containers("balancer", "joiner"),
    ...(balancerCount === 2 && { portProxies: containers("balancer", portProxyRole) }),
    replaceBalancers: () => {
      // The balancer's memory limit is derived from maxConnections.
      balancer.maxConnections += 100;
      return apply();
    },
    remove: async () => {
      await destroy();
      await rm(backend, { recursive: true });
      await rm(join(dir, `Pulumi.${stack}.yaml`));
    },
  };
}
