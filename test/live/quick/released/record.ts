/** Records stacks that the released version brings up. README.md says how it is called. */
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { type AutomaticConfig, Project } from "../../support/project.ts";
import {
  checkOutReleased,
  releasedWithApps,
  releasedWithReleases,
} from "../../support/released.ts";
import { SwarmBed } from "../../swarm/bed/swarmBed.ts";
import { passphrase, type RecordedStack, writeRecorded } from "./recorded.ts";
import { onOneEngine, onSwarm, withApps, withReleases } from "./stacks.ts";

const project = new Project(900_000);
project.variables = { PULUMI_CONFIG_PASSPHRASE: passphrase };
const buildContext = join(import.meta.dirname, "docker");

try {
  // The stacks with apps can be recorded alone, since they need no other engines.
  const [, , only] = process.argv;
  if (only === undefined) await recordFirst();
  if (only !== "site") await recordWith(releasedWithApps, withApps);
  if (only !== "apps") await recordWith(releasedWithReleases, withReleases);
} finally {
  await project.remove();
}

async function recordWith(
  commit: string,
  stacks: Readonly<Record<string, AutomaticConfig>>,
): Promise<void> {
  await checkOutReleased(project, commit);
  // One build context serves all previews.
  rmSync(project.path("docker"), { recursive: true });
  cpSync(buildContext, project.path("docker"), { recursive: true });
  await recordAll(stacks);
}

async function recordFirst(): Promise<void> {
  await checkOutReleased(project);
  rmSync(buildContext, { recursive: true, force: true });
  cpSync(project.path("docker"), buildContext, { recursive: true });
  await recordAll(onOneEngine);
  const bed = await SwarmBed.start({ engines: 2, managers: 1 });
  try {
    await recordAll(onSwarm(bed));
  } finally {
    await bed.stop();
  }
}

async function recordAll(stacks: Readonly<Record<string, AutomaticConfig>>): Promise<void> {
  for (const [stack, config] of Object.entries(stacks)) {
    console.log(`Recording ${stack}`);
    project.configure(stack, config);
    const secrets = stack in withReleases && { secrets: await storeCertificate(stack) };
    await project.succeed("start", "--stack", stack);
    await writeRecorded(stack, {
      config: { ...config, ...secrets },
      deployment: await deploymentOf(stack),
    });
    await project.succeed("stop", "--yes", "--stack", stack);
  }
}

/** @returns the setting `secrets` with the encrypted certificate of the unit tests. */
async function storeCertificate(stack: string): Promise<unknown> {
  const pem = readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8");
  const args = ["--secret", "--path", "--stack", stack, "secrets.site", "--", pem];
  await project.succeed("pulumi", "config", "set", ...args);
  const file = parse(project.read(`Pulumi.${stack}.yaml`)) as { config: Record<string, unknown> };
  return file.config["serf:secrets"];
}

async function deploymentOf(stack: string): Promise<RecordedStack["deployment"]> {
  const printed = await project.succeed("pulumi", "stack", "export", "--stack", stack);
  return (JSON.parse(printed) as Pick<RecordedStack, "deployment">).deployment;
}
