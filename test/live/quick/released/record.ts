/** Records stacks that released versions bring up. README.md says how it is called. */
import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { putArchive } from "../../../../lib/docker/archive.ts";
import { clientEngine } from "../../../../lib/docker/engine.ts";
import { run } from "../../../../lib/system/run.ts";
import { newKey } from "../../../../lib/serf/keyring.ts";
import { docker } from "../../../support/docker.ts";
import { busyboxImage } from "../../support/baseImages.ts";
import { containersWith } from "../../support/inspect.ts";
import { type Config, Project } from "../../support/project.ts";
import {
  checkOutReleased,
  installTimeout,
  releasedFirst,
  releasedWithApps,
  releasedWithBackups,
  releasedWithDeclaredEvents,
  releasedWithEventRollouts,
  releasedWithMetrics,
  releasedWithReleases,
  releasedWithResults,
  releasedWithTemplates,
  releasedWithWorkloads,
} from "../../support/released.ts";
import { SwarmBed } from "../../swarm/bed/swarmBed.ts";
import { backupOf, dataToBackUp } from "./backups.ts";
import { passphrase, type RecordedStack, writeRecorded } from "./recorded.ts";
import * as stacks from "./stacks.ts";

type Stacks = Readonly<Record<string, Config>>;

const project = new Project(installTimeout);
project.variables = { PULUMI_CONFIG_PASSPHRASE: passphrase };

const recordings: Readonly<Record<string, () => Promise<void>>> = {
  [releasedFirst]: async () => {
    replaceFolder(join(import.meta.dirname, "docker"), project.path("docker"));
    await recordAll(stacks.onOneEngine);
    const bed = await SwarmBed.start({ engines: 2, managers: 1 });
    await recordAll(stacks.onSwarm(bed)).finally(() => bed.stop());
  },
  [releasedWithApps]: () => recordWithFirstContext(stacks.withApps),
  [releasedWithReleases]: () => recordWithFirstContext(stacks.withReleases),
  [releasedWithBackups]: () => recordWithFirstContext(stacks.withBackups, recordBackup),
  [releasedWithWorkloads]: async () => {
    await recordAll(stacks.withWorkloads(await bridgeAddress()));
    await recordAll(stacks.besideWorkloads, recordBackup);
  },
  [releasedWithTemplates]: async () => {
    stacks.writeUserFiles(project);
    await recordAll(stacks.withTemplates(await bridgeAddress()), recordBackup);
    await recordAll(stacks.besideTemplates, recordBackup);
  },
  [releasedWithMetrics]: async () => {
    stacks.writeUserFiles(project);
    await recordAll(stacks.withMetrics(await bridgeAddress()), recordBackup);
    await recordAll(stacks.besideMetrics, recordBackup);
  },
  [releasedWithResults]: async () => {
    stacks.writeUserFiles(project);
    await recordAll(stacks.withResults(await bridgeAddress()), recordBackup);
    await recordAll(stacks.besideResults, recordBackup);
  },
  [releasedWithDeclaredEvents]: async () => {
    stacks.writeUserFiles(project);
    await recordAll(stacks.withDeclaredEvents(await bridgeAddress()), recordBackup);
    await recordAll(stacks.besideDeclaredEvents, recordBackup);
  },
  [releasedWithEventRollouts]: async () => {
    stacks.writeUserFiles(project);
    await recordAll(stacks.withEventRollouts(await bridgeAddress()), recordBackup);
    await recordAll(stacks.besideEventRollouts, recordBackup);
  },
};

const typed = process.argv.slice(2);
try {
  await docker(["tag", await busyboxImage(), stacks.pulledImage]);
  for (const commit of typed.length > 0 ? typed : Object.keys(recordings)) {
    const record = recordings[commit];
    if (record === undefined) throw new Error(`Name one of ${Object.keys(recordings).join(", ")}.`);
    await checkOutReleased(project, commit);
    await record();
  }
} finally {
  await project.remove();
  await docker(["image", "rm", stacks.pulledImage]);
}

/** An address of this host that is the same on most machines. */
async function bridgeAddress(): Promise<string> {
  return /inet ([\d.]+)/.exec(await run("ip", ["-4", "address", "show", "docker0"]))![1]!;
}

function replaceFolder(folder: string, source: string): void {
  rmSync(folder, { recursive: true, force: true });
  cpSync(source, folder, { recursive: true });
}

/** The versions before 0.3.0 work with the first one's image, so one build context serves their previews. */
async function recordWithFirstContext(...args: Parameters<typeof recordAll>): Promise<void> {
  replaceFolder(project.path("docker"), join(import.meta.dirname, "docker"));
  await recordAll(...args);
}

async function recordAll(all: Stacks, whileUp?: (stack: string) => Promise<void>): Promise<void> {
  for (const [stack, config] of Object.entries(all)) {
    console.log(`Recording ${stack}`);
    project.configure(stack, config);
    const secrets = await storeSecrets(stack, config);
    await project.succeed("start", "--stack", stack);
    await writeRecorded(stack, {
      config: { ...config, ...secrets },
      deployment: await deploymentOf(stack),
    });
    await whileUp?.(stack);
    await project.succeed("stop", "--yes", "--stack", stack);
  }
}

/** @returns the encrypted settings that the configuration needs. */
async function storeSecrets(stack: string, config: Config): Promise<Config> {
  const text = JSON.stringify(config);
  const pem = readFileSync("test/unit/lib/apps/balancer/site.pem", "utf8");
  const secrets = [
    ...(text.includes('"certificate"') ? [`secrets.site=${pem}`] : []),
    ...(text.includes('"secretEnvironment"') ? ["secrets.token=open sesame"] : []),
    ...("peers" in config ? [`gossipKey=${newKey()}`] : []),
  ];
  if (secrets.length === 0) return {};
  await project.succeed("pulumi", "stack", "select", "--create", stack);
  const args = ["--path", "--stack", stack, ...secrets.map((secret) => `--secret=${secret}`)];
  await project.succeed("pulumi", "config", "set-all", ...args);
  const { config: stored } = parse(project.read(`Pulumi.${stack}.yaml`)) as { config: Config };
  return { secrets: stored["serf:secrets"], gossipKey: stored["serf:gossipKey"] };
}

async function deploymentOf(stack: string): Promise<RecordedStack["deployment"]> {
  const printed = await project.succeed("pulumi", "stack", "export", "--stack", stack);
  return (JSON.parse(printed) as Pick<RecordedStack, "deployment">).deployment;
}

async function recordBackup(stack: string): Promise<void> {
  const member = `serf-${stack}-db-1`;
  // A workload runs in the member's own container.
  const [db = member] = await containersWith(stack, { role: "app", member });
  await putArchive(clientEngine(), db, "/data", await dataToBackUp());
  const archive = project.path(`${stack}.tar.gz`);
  await project.succeed("backup", "db", archive, "--stack", stack);
  cpSync(archive, backupOf(stack));
}
