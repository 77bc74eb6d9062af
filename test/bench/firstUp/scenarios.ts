import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { planSubnet } from "../../../lib/docker/subnet.ts";
import { buildArgsOf, defaultSerfVersion } from "../../../lib/serf/image.ts";
import { composeFile } from "../contenders/compose.ts";
import { writeConfigs } from "../support/agents.ts";
import { composePeer, provideProgram } from "../support/goProgram.ts";
import { configurationOf, type ProjectCopy } from "../support/projectCopy.ts";

/** Runs a command on the host, in the project's copy. */
type Run = (...command: string[]) => Promise<unknown>;

interface Scenario {
  readonly title: string;
  /** Returns the command whose duration counts. */
  readonly prepare: (copy: ProjectCopy, run: Run) => Promise<string[]>;
}

/** The settings of examples/site, with an image that also builds on the fallback images. */
function site({ root }: ProjectCopy): object {
  const app = { build: join(root, "examples/web"), port: 8000, check: "/" };
  return { groups: { web: { count: 2, app } }, balancer: { port: 8080 } };
}

async function configure({ dir }: ProjectCopy, settings: object): Promise<void> {
  await writeFile(join(dir, "Pulumi.dev.yaml"), configurationOf({ hostAgent: true, ...settings }));
}

async function prepareUp(copy: ProjectCopy, run: Run, settings: object): Promise<string[]> {
  const backend = join(copy.dir, "state");
  await mkdir(backend);
  await configure(copy, settings);
  const pulumi = ["env", `PULUMI_BACKEND_URL=${pathToFileURL(backend).href}`, "pulumi"];
  await run(...pulumi, "stack", "init", "dev", "--non-interactive");
  return [...pulumi, "up", "--yes", "--skip-preview"];
}

async function prepareCompose({ dir, env }: ProjectCopy): Promise<string[]> {
  const subnet = planSubnet("172.30.0.0/24")!;
  const cluster = { joiners: 3, profile: "lan", prefix: "first", subnet } as const;
  const args = buildArgsOf({
    serfVersion: defaultSerfVersion,
    builderImage: env["SERF_BUILDER_IMAGE"],
    runtimeImage: env["SERF_RUNTIME_IMAGE"],
  });
  await writeConfigs(join(dir, "config"), cluster);
  const build = { services: { seed: { build: { context: "docker", args } } } };
  await writeFile(join(dir, "compose.json"), JSON.stringify(composeFile(cluster)));
  await writeFile(join(dir, "build.json"), JSON.stringify(build));
  const program = join(await provideProgram(composePeer), composePeer.program);
  return [program, "--file=compose.json", "--file=build.json", "up", "--build", "--detach"];
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  default: {
    title: "`up` of the default stack",
    prepare: (copy, run) => prepareUp(copy, run, {}),
  },
  compose: {
    title: "`docker compose up` of the same Dockerfile and containers",
    prepare: prepareCompose,
  },
  site: {
    title: "`up` of a site with a balancer and two instances",
    prepare: (copy, run) => prepareUp(copy, run, site(copy)),
  },
  check: {
    title: "`preview --build` of that site",
    prepare: async (copy) => {
      await configure(copy, site(copy));
      return [process.execPath, "cli/preview.ts", "--build"];
    },
  },
};
