/** The mode in which a user's program has two clusters. The name of the second is that of the first's group `db`. */
import { join } from "node:path";
import { afterAll } from "vitest";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { packedPackage, Program } from "../../support/installedProgram.ts";
import { splitProgram, stackName, withSecrets } from "../baseStack.ts";
import type { Setup } from "./deployment.ts";
import { localPlace } from "./localPlace.ts";
import { codeOf } from "./programEdits.ts";

const project = "market";

class ProgramWithShell extends Program {
  get shell(): NodeJS.ProcessEnv {
    return this.env;
  }
}

export function asComponent(): () => Promise<Setup> {
  const program = new ProgramWithShell(project);
  afterAll(() => program.remove());
  return async () => {
    await program.install(await packedPackage(), "index.mjs");
    return {
      place: { ...(await localPlace()), mode: "component", settings: {} },
      engines: [clientEngine()],
      dir: program.folder,
      env: { ...program.shell, NODE_COMPILE_CACHE: join(program.folder, "compiled") },
      stateDir: join(program.folder, "state"),
      project,
      clusters: [`${stackName}-shop`, `${stackName}-shop-db`],
      commandLine: (name, cluster) => [
        ...["node", "node_modules/serf-cluster/dist/cli/installed.js"],
        ...[name, `--cluster=${cluster}`],
      ],
      declare(config, encrypted) {
        const { settings, edits } = splitProgram(withSecrets(config, (name) => `secret:${name}`));
        const args = JSON.stringify(settings).replaceAll(
          /"secret:(\w+)"/g,
          'config.requireSecret("$1")',
        );
        program.declare(`
          import { Config } from "@pulumi/pulumi";
          import { SerfCluster } from "serf-cluster";
          ${codeOf(edits)}
          const config = new Config("test");
          export const { members } = new SerfCluster("shop", ${args});
          new SerfCluster("shop-db", { joiners: 1, convergenceTimeout: 120 });
        `);
        return encrypted;
      },
    };
  };
}
