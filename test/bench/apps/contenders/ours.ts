import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { groupLabel, roleLabel, stackLabel } from "../../../../lib/naming/labels.ts";
import { project } from "../../../../lib/naming/names.ts";
import { stack } from "../../support/place.ts";
import { configurationOf, type ProjectCopy } from "../../support/projectCopy.ts";
import { pulumi } from "../../support/pulumi.ts";
import { type AppContender, only, running } from "../contender.ts";
import { balancerPort, type Version, webImage, webPort } from "../place.ts";

/** This project with plain Pulumi commands. */
export function ours({ dir, env }: ProjectCopy): AppContender {
  const backend = join(dir, "..", "state-of-apps");
  const { init, up, destroy } = pulumi({ cwd: dir, project, stack, backend, env });
  let maxConnections = 2000;
  const ofStack = `${stackLabel}=${stack}`;
  const deploy = async (count: number, version: Version) => {
    const isNew = (await mkdir(backend, { recursive: true })) !== undefined;
    if (isNew) await init();
    const app = { image: webImage(version), port: webPort, check: "/", stopTimeout: 5 };
    const settings = {
      joiners: 0,
      groups: { web: { count, app: { ...app, startTimeout: 15 } } },
      balancer: { port: balancerPort, count: 2, maxConnections },
    };
    await writeFile(join(dir, `Pulumi.${stack}.yaml`), configurationOf(settings));
    await up();
  };
  return {
    name: "ours",
    deploy,
    instances: () => running(ofStack, `${roleLabel}=app`),
    balancer: () => only(ofStack, `${groupLabel}=balancer`, `${roleLabel}=joiner`),
    renewBalancer: () => {
      // The balancer's memory limit is derived from maxConnections.
      maxConnections += 100;
      return deploy(3, "first");
    },
    remove: async () => {
      await destroy();
      await rm(backend, { recursive: true });
    },
  };
}
