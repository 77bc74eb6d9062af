/** Finds what would make the apps or the balancer fail halfway, before anything is created. */
import { portInUseError, publishedPortErrors, tryPublishing } from "../cluster/preflight/ports.ts";
import type { DesiredStack } from "../cluster/desiredStack.ts";
import { type Engine, engineNamed } from "../docker/engine.ts";
import { isEngineOnThisHost } from "../docker/engineInfo.ts";
import { type FoundContainer, type Inventory, isOn } from "../docker/found.ts";
import { chooseBuilder, neededFeature } from "../docker/images/builder.ts";
import { inspect } from "../docker/inventory.ts";
import { engineSocket } from "../docker/socket.ts";
import { UserError } from "../system/errors.ts";
import { isMissing } from "../system/optionalFiles.ts";
import { groupLabel, portProxyRole, roleLabel } from "../naming/labels.ts";
import { balancedApps, balancerGroup } from "../settings/apps/groups.ts";
import { hostFoldersOf } from "../settings/apps/mounts.ts";
import { wantedPorts } from "../settings/apps/ports.ts";
import { hasEngineList } from "../settings/engines.ts";
import { publishedPorts } from "../settings/program/publishedPorts.ts";
import type { Settings } from "../settings/types.ts";
import { customLineErrors } from "./balancer/customLines.ts";
import { builtImage } from "../cluster/builds/builtImage.ts";
import type { GroupApp } from "./plan/groupApps.ts";
import { requestedRollback } from "./rollback.ts";
import { lacksShell, missingShellError } from "./shellCheck.ts";
import { portHandoverErrors } from "./portHandovers.ts";

export interface DesiredApps extends Pick<
  DesiredStack,
  "owner" | "engines" | "names" | "fallbacks" | "agents" | "recorded"
> {
  readonly settings: Settings;
  readonly apps: readonly GroupApp[];
}

/** Whether the docker client builds or pulls an image for the apps. */
export function needsDockerClient({ groups, startAfterPowerLoss }: Settings): boolean {
  return startAfterPowerLoss || groups.some(({ app }) => app?.image ?? app?.build);
}

/** What this machine's docker client, or this kind of engine, cannot do for the apps. */
export async function findCapabilityErrors(wanted: DesiredApps): Promise<string[]> {
  const errors = [...(await buildErrors(wanted)), ...(await socketErrors(wanted))];
  return errors.filter((error) => error !== undefined);
}

/** What conflicts with the apps or the balancer on the engines. */
export async function findConflicts(wanted: DesiredApps, inventory: Inventory): Promise<string[]> {
  const [engine] = wanted.engines;
  const { settings, agents, names } = wanted;
  const { containers } = inventory;
  const appErrors = await shellErrors(wanted, containers);
  if (hasEngineList(settings)) return appErrors;
  const images = agents.joiners.map(({ container }) => container.image);
  return [
    ...appErrors,
    ...portHandoverErrors(
      settings,
      names,
      agents.joiners.filter(({ container }) => !container.workload).map(({ name }) => name),
      containers,
    ),
    ...((await isEngineOnThisHost(engine)) ? await hostErrors(settings, containers) : []),
    ...(await haproxyLineErrors(engine, settings, containers, images)),
  ];
}

/** Checks only images that the stack does not have yet, so that deploying other changes needs no BuildKit. */
async function buildErrors(wanted: DesiredApps): Promise<string[]> {
  const [engine] = wanted.engines;
  const errors: string[] = [];
  for (const { name: group, app } of wanted.settings.groups) {
    const build = app?.build;
    if (build === undefined || neededFeature(build) === undefined) continue;
    if (wanted.recorded.images.has(builtImage(wanted, group, build).ref)) continue;
    await chooseBuilder(engine, build, `groups.${group}.app.build`).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      errors.push(error.message);
    });
  }
  return errors;
}

/** An image that is not on the engine yet is checked once it is, before its containers are created. */
async function shellErrors(
  wanted: DesiredApps,
  containers: readonly FoundContainer[],
): Promise<string[]> {
  // A rollback does not deploy the images that the settings name.
  if (requestedRollback() !== undefined) return [];
  const apps = wanted.apps.filter(({ app }) => Object.keys(app.secretEnvironment).length > 0);
  const errors = apps.map(async ({ group, app, instances: [first] }) => {
    const image = app.image ?? builtImage(wanted, group, app.build!).ref;
    const engine = engineNamed(wanted.engines, first!.engine);
    const there = containers.filter(isOn(engine));
    const isMissing = await lacksShell(engine, image, there, wanted.owner.labels);
    return isMissing ? [missingShellError(group)] : [];
  });
  return (await Promise.all(errors)).flat();
}

/** The scheduler starts jobs through the engine's socket. */
async function socketErrors({ engines, apps }: DesiredApps): Promise<(string | undefined)[]> {
  const jobs = apps.filter(({ app }) => app.schedule !== undefined);
  const errors = jobs.map(async ({ group, instances: [job] }) => {
    const engine = engineNamed(engines, job!.engine);

    if ((await engineSocket(engine)) !== undefined) return undefined;
    return (
      `groups.${group}.app.schedule needs the engine's socket, but the engine is rootless, and ${engine.address.host} ` +
      "does not show where that is; set dockerHost to ssh://USER@HOST/run/user/UID/docker.sock"
    );
  });
  return await Promise.all(errors);
}

/** What can be checked only if the engine runs on this host. */
async function hostErrors(
  settings: Settings,
  stackContainers: readonly FoundContainer[],
): Promise<string[]> {
  const folderErrors = settings.groups.flatMap(({ name, app }) =>
    (app ? hostFoldersOf(app) : [])
      // The engine may be able to read a path that this user cannot.
      .filter(({ source }) => isMissing(source))
      .map(
        ({ path, source }) =>
          `groups.${name}.app.hostFolders has ${path}: ${source}, but the host has no such folder; create it, or name another`,
      ),
  );
  return [
    ...(await balancerPortErrors(settings, stackContainers)),
    ...(await publishedPortErrors(publishedPorts(settings.groups, ["app"]), stackContainers)),
    ...folderErrors,
  ];
}

async function balancerPortErrors(
  { balancer, groups }: Settings,
  stackContainers: readonly FoundContainer[],
): Promise<string[]> {
  if (balancer === undefined) return [];
  const errors = wantedPorts(balancer, balancedApps(groups)).map(
    async ({ setting, address, port }) => {
      const code = await tryPublishing(stackContainers, address, port);
      if (code === undefined) return [];
      return code === "EADDRNOTAVAIL"
        ? `balancer.address is ${address}, which is not an address of this host; choose one of them`
        : portInUseError(setting, address, port, code);
    },
  );
  return [...new Set((await Promise.all(errors)).flat())];
}

/** Custom HAProxy lines that a running balancer rejects, unless another image is about to replace that balancer. */
export async function haproxyLineErrors(
  engine: Engine,
  { balancer, groups, subnet }: Pick<Settings, "balancer" | "groups" | "subnet">,
  stackContainers: readonly Pick<FoundContainer, "id" | "isRunning" | "labels">[],
  images: readonly string[],
): Promise<string[]> {
  // A port proxy has the balancers' group label and image, but does not run their program.
  const running = stackContainers.find(
    ({ isRunning, labels }) =>
      isRunning && labels[groupLabel] === balancerGroup && labels[roleLabel] !== portProxyRole,
  );
  if (balancer === undefined || running === undefined) return [];
  const errors = await customLineErrors(engine, running.id, balancer, balancedApps(groups), subnet);
  if (errors.length === 0) return [];
  const { Config } = await inspect(engine, running.id);
  return images.includes(Config.Image) ? errors : [];
}
