import type * as pulumi from "@pulumi/pulumi";
import { planApp } from "../../lib/apps/plan/app.ts";
import { enginesWith, type GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { declaredVolumes } from "../../lib/apps/plan/instanceData.ts";
import { planProxies } from "../../lib/apps/plan/proxies.ts";
import { schedulerId } from "../../lib/naming/names.ts";
import type { FormedCluster } from "../cluster/declareConvergence.ts";
import type { StackEngines } from "../cluster/engines.ts";
import type { Images } from "../cluster/images.ts";
import type { DeclaredLayer } from "../runtime/outputs.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { optionsAfter } from "../planning/model/stackPlan.ts";
import { App } from "./app.ts";
import { SharedVolumes } from "./appVolumes.ts";
import { verifyHealth } from "./completion.ts";
import { declareReleases } from "./declareReleases.ts";
import { GroupProxies } from "./groupProxies.ts";
import type { AppsPlan } from "./layer.ts";
import { PortProxies } from "./portProxies.ts";
import { noteUnreleased } from "./releaseNotes.ts";
import { Scheduler } from "./scheduler.ts";
import { hasBudget } from "../../lib/settings/maxUnavailable.ts";

interface Base {
  readonly plan: AppsPlan;
  readonly images: Images;
  readonly engines: StackEngines;
}

/** Health checks reach the instances through the members, so the apps wait for those without a workload. */
export function declareApps(
  plan: AppsPlan,
  images: Images,
  engines: StackEngines,
  formed: FormedCluster,
): DeclaredLayer {
  const { nameOf, settings, balancer, change, groupContainers } = plan;
  const beforeProxies = Promise.withResolvers<pulumi.Resource[]>();
  const proxies = declareGroupProxies({ plan, images, engines }, beforeProxies.promise);
  const portProxies = declarePortProxies({ plan, images, engines }, formed.agents);

  const maxUnavailable = hasBudget(settings.maxUnavailable) ? settings.maxUnavailable : undefined;
  const sharedVolumes = new SharedVolumes();
  const common = { engines, proxies, sharedVolumes, groupContainers, maxUnavailable };
  const declare = (groupApp: GroupApp, ...dependencies: pulumi.Resource[]) => {
    const args = { ...common, plan: planApp(plan, groupApp) };
    return new App(nameOf(`${groupApp.group}-app`), args, optionsAfter(plan, ...dependencies));
  };
  const longRunning = plan.apps.filter((app) => !isJob(app));
  for (const app of longRunning) noteUnreleased(plan, app);
  const appsByGroup = new Map(longRunning.map((app) => [app.group, declare(app)]));
  const apps = [...appsByGroup.values()];
  beforeProxies.resolve(Promise.all(apps.map((app) => app.prepared)).then(() => [formed.agents]));
  const needsRelease = apps.length > 0 || balancer !== undefined;
  const releases = needsRelease ? declareReleases(plan, engines, appsByGroup, formed.agents) : [];
  // Jobs get their new version only if all releases succeed. Obsolete files are removed from a job's volumes with the
  // image of a member.
  const beforeJobs = needsRelease ? releases.map(({ release }) => release) : [formed.agents];
  const jobs = plan.apps.filter(isJob).map((job) => declare(job, ...beforeJobs));
  const scheduler = declareScheduler({ plan, images, engines }, jobs);
  // Pulumi starts these through their dependencies. As tasks, they keep members from changing meanwhile.
  change.addTask({ name: "port proxies", after: [] }).report(whenCreated([portProxies]));
  change
    .addTask({ name: "scheduled jobs", after: [...appsByGroup.keys()] })
    .report(whenCreated([...jobs, scheduler]));
  const verify = async () => {
    const results = await Promise.allSettled(releases.map(({ verified }) => verified));
    // An app may be unhealthy until a workload is ready.
    await knownValue(formed.presence);
    const commands = releases.map(({ release }) => release.command);
    if (results.every(({ status }) => status === "fulfilled"))
      await verifyHealth(engines, commands);
  };
  return {
    resources: [portProxies, proxies, ...apps, ...beforeJobs, ...jobs, scheduler],
    volumes: declaredVolumes(plan),
    imagesChecked: Promise.all(apps.map((app) => app.imageChecked)),
    isDone: verify(),
  };
}

/** The image waits for the Serf image, like the scheduler's, since only BuildKit shares a step that is still running. */
function declareGroupProxies({ plan, images, engines }: Base, after: Promise<pulumi.Resource[]>) {
  const proxies = planProxies(plan, plan.recorded);
  if (proxies.length === 0) return undefined;
  const args = { plan, proxies, engines, after };
  return new GroupProxies(plan.nameOf("proxies"), args, optionsAfter(plan, images.main));
}

/** @param formed completes when the balancers exist. Until then a single balancer may still publish the ports. */
function declarePortProxies({ plan, images, engines: [engine] }: Base, formed: pulumi.Resource) {
  if (plan.balancer?.settings.count === undefined) return undefined;
  const args = { plan, images, engine };
  return new PortProxies(plan.nameOf("balancer-ports"), args, optionsAfter(plan, formed));
}

/** @param jobs the scheduler stops before these are removed. */
function declareScheduler({ plan, images, engines: all }: Base, jobs: readonly App[]) {
  const engines = plan.settings.startAfterPowerLoss
    ? all
    : enginesWith(plan.apps.filter(isJob), all);
  if (engines.length === 0) return undefined;
  const options = optionsAfter(plan, images.main, ...jobs);
  return new Scheduler(plan.nameOf(schedulerId), { plan, engines }, options);
}

function isJob({ app }: GroupApp): boolean {
  return app.schedule !== undefined;
}

function whenCreated(components: readonly (Pick<App, "containers"> | undefined)[]) {
  const ids = components.flatMap((component) => component?.containers ?? []);
  return Promise.all(ids.map(knownValue));
}
