/** The apps and the balancer as a layer on the cluster. */
import * as pulumi from "@pulumi/pulumi";
import { recordedHaproxyFallback } from "../../lib/apps/balancer/image.ts";
import {
  findUnretired,
  inspectProject,
  unretiredWarning,
} from "../../lib/apps/compose/containers.ts";
import { byGroup, findUncopied } from "../../lib/apps/compose/uncopied.ts";
import { AppState } from "../../lib/apps/plan/appState.ts";
import { balancerEngine, type BalancerPlan, planBalancer } from "../../lib/apps/plan/balancer.ts";
import type { AppContext, ImageContext } from "../../lib/apps/plan/context.ts";
import { planExtension } from "../../lib/apps/plan/extension.ts";
import { planApps } from "../../lib/apps/plan/groupApps.ts";
import {
  changedInstanceData,
  previewedAppLosses,
  splitDataWarnings,
} from "../../lib/apps/plan/instanceData.ts";
import { appObjects } from "../../lib/apps/plan/swarmObjects.ts";
import {
  findCapabilityErrors,
  findConflicts,
  needsDockerClient,
} from "../../lib/apps/preflight.ts";
import { recordedApps } from "../../lib/apps/recorded.ts";
import { awaitRunningRelease } from "../../lib/apps/release/lock.ts";
import { requestedRollback } from "../../lib/apps/rollback.ts";
import type { ResolvedTag } from "../../lib/docker/images/tags.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import { wantedPorts } from "../../lib/settings/apps/ports.ts";
import { appNotes, appWarnings } from "../../lib/settings/apps/rules.ts";
import type { Settings } from "../../lib/settings/types.ts";
import { recordFact } from "../../lib/review/facts.ts";
import { chooseBaseImage } from "../../lib/docker/images/fallbackImages.ts";
import { refuseLosses } from "../planning/checks/dataChecks.ts";
import type { Layer, LayerInput } from "../planning/model/layer.ts";
import { claimPorts } from "../planning/checks/portClaims.ts";
import { refuse, warn } from "../planning/checks/preflight.ts";
import { isReadOnlyRun, isRefreshOrDestroy, savedPlan } from "../runtime/runMode.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { checkPinnedTags, refreshTags } from "./refreshTags.ts";
import { routeChangeErrors } from "../../lib/settings/apps/routeChanges.ts";
import { recordedStopsFirst, stopRuleOf } from "../../lib/apps/stopFirst.ts";
import { engineNamed } from "../../lib/docker/engine.ts";

export interface AppsPlan extends StackPlan, AppContext {
  readonly settings: Settings;
  readonly balancer: BalancerPlan | undefined;
}

export async function createAppsLayer(input: LayerInput): Promise<Layer<AppsPlan>> {
  const { settings, engines, names, nameOf, fallbacks, cluster, recorded } = input;
  // An interrupted release outlives Pulumi, and changes the engine until it has finished or rolled back.
  if (!isReadOnlyRun()) await awaitRunningRelease(input.owner.labels);
  warn(appWarnings(settings));
  for (const note of appNotes(settings)) void pulumi.log.info(note);
  const haproxyFallback = settings.balancer && (await chooseHaproxyImage(input));
  const balancer = planBalancer({ ...input, haproxyFallback });
  const context: ImageContext = {
    settings,
    engines,
    names,
    nameOf,
    fallbacks,
    recordedApps: recordedApps(recorded.resources),
    lastUses: input.lastUses,
    rollback: requestedRollback(),
    logins: cluster.logins ?? [],
  };
  // Without a Docker engine, the tags keep their values from the state.
  let tags = new Map<string, ResolvedTag>();
  return {
    extension: planExtension(settings, names, balancer),
    needsDockerClient: needsDockerClient(settings),
    listSwarmObjects: () => appObjects(settings, names, nameOf),
    findCapabilityErrors: (agents) => findCapabilityErrors({ ...input, agents }),
    findConflicts: (agents, inventory) => findConflicts({ ...input, agents }, inventory),
    async reconcile(agents, mayChange) {
      const unretired = await findUnretired(engines, settings.importedFrom);
      if (unretired.length > 0) void pulumi.log.warn(unretiredWarning(unretired));
      tags = await refreshTags(context, agents, mayChange);
    },
    async plan(stackPlan, observed) {
      const plan: AppsPlan = {
        ...stackPlan,
        ...context,
        apps: planApps(settings.groups, stackPlan.agents.joiners),
        appState: new AppState(context.recordedApps, stackPlan.generations, observed),
        balancer,
        tags,
        savedPlan: savedPlan(),
      };
      await checkPlan(plan, input.isReachable);
      if (balancer?.settings.maintenance) recordFact(plan.recorded, { kind: "maintenance" });
      return plan;
    },
    listInstanceData: changedInstanceData,
  };
}

async function chooseHaproxyImage({ engines, recorded, isReachable }: LayerInput) {
  const previous = recordedHaproxyFallback(recorded.resources);
  if (!isReachable) return previous?.haproxyImage;
  return await chooseBaseImage(engines[0], "haproxyImage", "SERF_HAPROXY_IMAGE", previous);
}

/** Refuses a plan that would take another cluster's port, or lose data or requests. */
async function checkPlan(plan: AppsPlan, isReachable: boolean): Promise<void> {
  const { agents, balancer, cluster, engines, settings } = plan;
  if (balancer !== undefined) {
    const ports = wantedPorts(balancer.settings, balancer.apps);
    claimPorts({ ...cluster, engines: [balancerEngine(engines, agents)] }, ports);
  }
  const project = isReachable ? settings.importedFrom : undefined;
  const imported = byGroup(
    project ? await listOnEach(engines, (engine) => inspectProject(engine, project)) : [],
  );
  const uncopied = await findUncopied(plan, imported);
  refuseLosses(uncopied.losses);
  if (!isRefreshOrDestroy()) warn([...splitDataWarnings(plan), ...uncopied.warnings]);
  await checkPinnedTags(plan, imported);
  if (!isRefreshOrDestroy()) refuse(routeChangeErrors(settings, plan.recordedApps.routes));
  if (pulumi.runtime.isDryRun()) refuseLosses(await previewedAppLosses(plan));
  if (pulumi.runtime.isDryRun() && isReachable) await recordStoppingApps(plan);
}

/** A preview's steps do not show the folders of an image. */
async function recordStoppingApps({
  apps,
  engines,
  recorded,
  recordedApps,
}: AppsPlan): Promise<void> {
  for (const { group, app, instances } of apps) {
    const { name, engine } = instances[0]!;
    const running = recordedApps.apps.get(name);
    const rule = stopRuleOf(app, instances.length);
    if (running && (await recordedStopsFirst(rule, engineNamed(engines, engine), running)))
      recordFact(recorded, { kind: "stopsFirst", group });
  }
}
