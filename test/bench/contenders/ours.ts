import { appendFile, cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { namesOf, project } from "../../../lib/naming/names.ts";
import type { Contender } from "../support/contender.ts";
import { type Cluster, stack } from "../support/place.ts";
import { configurationOf, type ProjectCopy } from "../support/projectCopy.ts";
import { pulumi } from "../support/pulumi.ts";

/** This project with plain Pulumi commands, on a new stack each time. */
export function ours({ dir, root, env }: ProjectCopy): Contender {
  const backend = join(dir, "..", "state");
  const steps = pulumi({ cwd: dir, project, stack, backend, env });
  return {
    name: "ours",
    prepare: async (cluster) => {
      for (const folder of [backend, join(dir, ".serf"), join(dir, "docker")]) {
        await rm(folder, { recursive: true, force: true });
      }
      await cp(join(root, "docker"), join(dir, "docker"), { recursive: true });
      await mkdir(backend);
      await writeFile(join(dir, `Pulumi.${stack}.yaml`), configuration(cluster));
      await steps.init();
      return {
        ...steps,
        own: {
          seed: namesOf(project, stack).seed,
          label: `serf.stack=${stack}`,
          resize: (joiners) => steps.set("joiners", String(joiners)),
          touch: () => appendFile(join(dir, "docker", "handlers", "load"), `# ${Date.now()}\n`),
        },
      };
    },
  };
}

export function configuration({ joiners, profile, subnet }: Cluster): string {
  return configurationOf({ joiners, profile, subnet: subnet.cidr, convergenceTimeout: 300 });
}
