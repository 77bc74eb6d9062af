/** The modes in which a clone's `index.ts` is the program: on one engine, with `engines`, and with Swarm services. */
import { clientEngine, engineAt, type Engines } from "../../../../lib/docker/engine.ts";
import { PlainPulumi } from "../../support/plainPulumi.ts";
import type { Project } from "../../support/project.ts";
import { projectWith } from "../../support/stack.ts";
import type { SwarmBed } from "../../swarm/bed/swarmBed.ts";
import { bedOf } from "../../swarm/bedStack.ts";
import { type Mode, type Place, splitProgram, stackName, withSecrets } from "../baseStack.ts";
import type { Setup } from "./deployment.ts";
import { localPlace } from "./localPlace.ts";
import { codeOf } from "./programEdits.ts";

export function onOneEngine(): () => Promise<Setup> {
  const project = projectWith({});
  return async () => {
    const place = { ...(await localPlace()), mode: "stack", settings: {} } as const;
    return await setupOf(project, place, [clientEngine()]);
  };
}

export function onSwarm(mode: Extract<Mode, "engines" | "services">): () => Promise<Setup> {
  const bed = bedOf({ engines: 2, managers: 1 });
  const project = projectWith({});
  return async () => {
    const local = await localPlace();
    const images = [
      await bed.publish(local.images[0], "first"),
      await bed.publish(local.images[1], "second"),
    ] as const;
    await labelNodes(bed);
    const listed = bed.engineSettings.map((engine) => ({
      ...engine,
      labels: { name: engine.name },
    }));
    const settings =
      mode === "services" ? bed.serviceSettings : { ...bed.registrySettings, engines: listed };
    const [first, ...others] = listed.map(({ name, host }) => engineAt({ host }, "engines", name));
    const place = { mode, settings, images, address: bed.manager.address };
    return await setupOf(project, place, [first!, ...others]);
  };
}

/** The labels that a group's `on` selects among Swarm's nodes. */
async function labelNodes({ manager, engines, engineSettings }: SwarmBed): Promise<void> {
  for (const [index, { name }] of engineSettings.entries())
    await manager.docker(["node", "update", `--label-add=name=${name}`, engines[index]!.name]);
}

async function setupOf(project: Project, place: Place, engines: Engines): Promise<Setup> {
  const program = project.read("index.ts");
  return {
    place,
    engines,
    dir: project.dir,
    env: { ...(await new PlainPulumi(project, stackName).shell()), INIT_CWD: project.dir },
    stateDir: project.path(".serf/state"),
    project: "serf",
    clusters: [stackName],
    commandLine: (name) => ["node", "cli/setup/run.mjs", `cli/${name}.ts`, `--stack=${stackName}`],
    declare(config, encrypted) {
      const { settings, edits } = splitProgram(
        withSecrets(config, (name) => encrypted[`test:${name}`]),
      );
      project.write("index.ts", `${codeOf(edits)}\n${program}`);
      return Object.fromEntries(
        Object.entries(settings).map(([key, value]) => [`serf:${key}`, value]),
      );
    },
  };
}
