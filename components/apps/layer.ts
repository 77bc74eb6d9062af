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
import type { DesiredApps } from "../../lib/apps/preflight.ts";
import { recordedApps, type RecordedApps } from "../../lib/apps/recorded.ts";
import { awaitRunningRelease } from "../../lib/apps/release/lock.ts";
import { requestedRollback } from "../../lib/apps/rollback.ts";
import type { ResolvedTag } from "../../lib/docker/images/tags.ts";
import type { ObservedCluster } from "../../lib/cluster/observe/observedCluster.ts";
import type { Agents } from "../../lib/cluster/plan/agents.ts";
import type { ClusterExtension } from "../../lib/cluster/plan/extension.ts";
import type { SwarmObject } from "../../lib/cluster/swarm/nameLimits.ts";
import { listOnEach } from "../../lib/docker/engine.ts";
import type { Inventory } from "../../lib/docker/found.ts";
import { wantedPorts } from "../../lib/settings/apps/ports.ts";
import { appNotes, appWarnings, lostRouteErrors } from "../../lib/settings/apps/rules.ts";
import type { Settings } from "../../lib/settings/types.ts";
import { chooseBaseImage } from "../planning/images/baseImages.ts";
import { checkData, refuseLosses } from "../planning/checks/dataChecks.ts";
import type { Layer, LayerInput } from "../planning/model/layer.ts";
import { claimPorts } from "../planning/checks/portClaims.ts";
import { refuse, warn } from "../planning/checks/preflight.ts";
import { isRefreshOrDestroy } from "../runtime/runMode.ts";
import { isReadOnlyRun, savedPlan } from "../runtime/runMode.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import { checkPinnedTags, refreshTags } from "./refreshTags.ts";
import {
  findCapabilityErrors,
  findConflicts,
  needsDockerClient,
} from "../../lib/apps/preflight.ts";

export interface AppsPlan extends StackPlan, AppContext {
  readonly settings: Settings;
  readonly balancer: BalancerPlan | undefined;
}

export async function createAppsLayer(input: LayerInput): Promise<Layer<AppsPlan>> {
  // An interrupted release outlives Pulumi, and changes the engine until it has finished or rolled back.
  if (!isReadOnlyRun()) await awaitRunningRelease(input.owner.labels);
  warn(appWarnings(input.settings));
  for (const note of appNotes(input.settings)) void pulumi.log.info(note);
  const haproxyFallback = input.settings.balancer && (await chooseHaproxyImage(input));
  return new AppsLayer(input, planBalancer({ ...input, haproxyFallback }));
}

async function chooseHaproxyImage({
  engines,
  recorded,
  isReachable,
}: LayerInput): Promise<string | undefined> {
  const previous = recordedHaproxyFallback(recorded.resources);
  if (!isReachable) return previous?.haproxyImage;
  return await chooseBaseImage(engines[0], "haproxyImage", "SERF_HAPROXY_IMAGE", previous);
}

class AppsLayer implements Layer<AppsPlan> {
  readonly extension: ClusterExtension;
  readonly needsDockerClient: boolean;
  readonly #input: LayerInput;
  readonly #balancer: BalancerPlan | undefined;
  readonly #recordedApps: RecordedApps;
  // Without a Docker engine, the tags keep their values from the state.
  #tags: ReadonlyMap<string, ResolvedTag> = new Map();

  constructor(input: LayerInput, balancer: BalancerPlan | undefined) {
    this.extension = planExtension(input.settings, input.names, balancer);
    this.needsDockerClient = needsDockerClient(input.settings);
    this.#input = input;
    this.#balancer = balancer;
    this.#recordedApps = recordedApps(input.recorded.resources);
  }

  listSwarmObjects(): SwarmObject[] {
    const { settings, names, nameOf } = this.#input;
    return appObjects(settings, names, nameOf);
  }

  findCapabilityErrors(agents: Agents): Promise<string[]> {
    return findCapabilityErrors(this.#wanted(agents));
  }

  findConflicts(agents: Agents, inventory: Inventory): Promise<string[]> {
    return findConflicts(this.#wanted(agents), inventory);
  }

  async reconcile(agents: Agents, mayChange: boolean): Promise<void> {
    const unretired = await findUnretired(this.#input.engines, this.#input.settings.importedFrom);
    if (unretired.length > 0) void pulumi.log.warn(unretiredWarning(unretired));
    this.#tags = await refreshTags(this.#imageContext(), agents, mayChange);
  }

  async plan(cluster: StackPlan, observed: ObservedCluster | undefined): Promise<AppsPlan> {
    const { settings } = this.#input;
    const plan: AppsPlan = {
      ...cluster,
      ...this.#imageContext(),
      apps: planApps(settings.groups, cluster.agents.joiners),
      appState: new AppState(this.#recordedApps, cluster.generations, observed),
      balancer: this.#balancer,
      tags: this.#tags,
      savedPlan: savedPlan(),
    };
    if (this.#balancer !== undefined) {
      claimPorts(
        { ...cluster.cluster, engines: [balancerEngine(cluster.engines, cluster.agents)] },
        wantedPorts(this.#balancer.settings, this.#balancer.apps),
      );
    }
    const { engines, isReachable } = this.#input;
    const project = isReachable ? settings.importedFrom : undefined;
    const imported = byGroup(
      project ? await listOnEach(engines, (engine) => inspectProject(engine, project)) : [],
    );
    const uncopied = await findUncopied(plan, imported);
    refuseLosses(uncopied.losses);
    checkData(changedInstanceData(plan), [...splitDataWarnings(plan), ...uncopied.warnings]);
    await checkPinnedTags(plan, imported);
    if (!isRefreshOrDestroy()) refuse(lostRouteErrors(settings, this.#recordedApps.routedGroups));
    if (pulumi.runtime.isDryRun()) refuseLosses(await previewedAppLosses(plan));
    return plan;
  }

  #wanted(agents: Agents): DesiredApps {
    return { ...this.#input, agents, apps: planApps(this.#input.settings.groups, agents.joiners) };
  }

  #imageContext(): ImageContext {
    const { settings, engines, names, nameOf, fallbacks, cluster } = this.#input;
    return {
      settings,
      engines,
      names,
      nameOf,
      fallbacks,
      recordedApps: this.#recordedApps,
      rollback: requestedRollback(),
      logins: cluster.logins ?? [],
    };
  }
}
