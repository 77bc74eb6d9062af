/** Finds what would make the apps or the balancer fail halfway, before anything is created. */
import { portInUseError, publishedPortErrors, tryPublishing } from "../cluster/preflight/ports.ts";
import type { DesiredStack } from "../cluster/desiredStack.ts";
import { type Engine, engineNamed } from "../docker/engine.ts";
import { isEngineOnThisHost } from "../docker/engineInfo.ts";
import type { FoundContainer, Inventory } from "../docker/found.ts";
import { chooseBuilder, neededFeature } from "../docker/images/builder.ts";
import { inspectIfExists } from "../docker/requests.ts";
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
import { planApps } from "./plan/groupApps.ts";
import { portHandoverErrors } from "./portHandovers.ts";

export interface DesiredApps extends Pick<
  DesiredStack,
  "engines" | "names" | "fallbacks" | "agents" | "recorded"
> {
  readonly settings: Settings;
}

/** Whether the docker client builds or pulls an image for the apps. */
export function needsDockerClient({ groups, startAfterPowerLoss }: Settings): boolean {
  return startAfterPowerLoss || groups.some(({ app }) => app?.image ?? app?.build);
}

/** What this machine's docker client, or this kind of engine, cannot do for the apps. */
export async function findCapabilityErrors(wanted: DesiredApps): Promise<string[]> {
  return [...(await buildErrors(wanted)), ...(await socketErrors(wanted))];
}

/** What conflicts with the apps or the balancer on the engine of a single-engine stack. */
export async function findConflicts(
  { engines: [engine], settings, agents, names }: DesiredApps,
  { containers }: Inventory,
): Promise<string[]> {
  if (hasEngineList(settings)) return [];
  const images = agents.joiners.map(({ container }) => container.image);
  const members = agents.joiners.flatMap(({ name, container }) => (container.workload ? [] : name));
  return [
    ...portHandoverErrors(settings, names, members, containers),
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

/** The scheduler starts jobs through the engine's socket. */
async function socketErrors({ engines, settings, agents }: DesiredApps): Promise<string[]> {
  const jobs = planApps(settings.groups, agents.joiners).filter(({ app }) => app.schedule);
  const errors = jobs.map(async ({ group, instances: [job] }) => {
    const engine = engineNamed(engines, job!.engine);
    if ((await engineSocket(engine)) !== undefined) return [];
    return (
      `groups.${group}.app.schedule needs the engine's socket, but the engine is rootless, and ${engine.address.host} ` +
      "does not show where that is; set dockerHost to ssh://USER@HOST/run/user/UID/docker.sock"
    );
  });
  return (await Promise.all(errors)).flat();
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
  const inspected = await inspectIfExists(engine, running.id);
  if (!inspected || !images.includes(inspected.Config.Image)) return [];
  return await customLineErrors(engine, running.id, balancer, balancedApps(groups), subnet);
}
