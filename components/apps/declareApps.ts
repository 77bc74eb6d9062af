import type * as pulumi from "@pulumi/pulumi";
import { planApp } from "../../lib/apps/plan/app.ts";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { declaredVolumes } from "../../lib/apps/plan/instanceData.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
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
import {
  declareGroupProxies,
  declarePortProxies,
  declareScheduler,
  networkOf,
} from "./declareSupport.ts";
import type { AppsPlan } from "./layer.ts";
import { logReleaseNotes } from "./releaseNotes.ts";

/** Health checks reach the instances through the members, so the apps wait for those without a workload. */
export function declareApps(
  plan: AppsPlan,
  images: Images,
  engines: StackEngines,
  formed: FormedCluster,
): DeclaredLayer {
  const { nameOf, settings, agents, change, groupContainers } = plan;
  const beforeProxies = Promise.withResolvers<pulumi.Resource[]>();
  const proxies = declareGroupProxies(plan, images, engines, beforeProxies.promise);
  const portProxies = declarePortProxies(plan, images, engines, formed.agents);

  const balancer = agents.joiners.find(({ group }) => group === balancerGroup);
  const sharedVolumes = new SharedVolumes();
  const declare = (groupApp: GroupApp, ...dependencies: pulumi.Resource[]) => {
    const { group, app } = groupApp;
    const args = {
      plan: planApp(plan, groupApp),
      network: networkOf(groupApp, engines),
      engines,
      proxies,
      sharedVolumes,
      groupContainers,
      maxUnavailable: settings.maxUnavailable,
      // The balancer is the only member that is attached to app networks.
      checkedFrom: app.network === undefined ? undefined : balancer?.name,
    };
    if (app.schedule === undefined) logReleaseNotes(plan, groupApp);
    return new App(nameOf(`${group}-app`), args, optionsAfter(plan, ...dependencies));
  };
  const jobs = plan.apps.filter(({ app }) => app.schedule !== undefined);
  const longRunning = plan.apps.filter((app) => !jobs.includes(app));
  const appsByGroup = new Map(longRunning.map((app) => [app.group, declare(app)]));
  const apps = [...appsByGroup.values()];
  beforeProxies.resolve(Promise.all(apps.map((app) => app.prepared)).then(() => [formed.agents]));
  const needsRelease = apps.length > 0 || balancer !== undefined;
  const releases = needsRelease ? declareReleases(plan, engines, appsByGroup, formed.agents) : [];
  // Jobs get their new version only if all releases succeed. Obsolete files are removed from a job's volumes with the
  // image of a member.
  const beforeJobs = needsRelease ? releases.map(({ release }) => release) : [formed.agents];
  const declaredJobs = jobs.map((job) => declare(job, ...beforeJobs));
  const scheduler = declareScheduler(plan, images, jobs, engines, declaredJobs);
  // Pulumi starts these through their dependencies. As tasks, they keep members from changing meanwhile.
  change.addTask({ name: "port proxies", after: [] }).report(whenCreated([portProxies]));
  change
    .addTask({ name: "scheduled jobs", after: [...appsByGroup.keys()] })
    .report(whenCreated([...declaredJobs, scheduler]));
  const verify = async () => {
    const results = await Promise.all(releases.map(({ hasSucceeded }) => hasSucceeded));
    // An app may be unhealthy until a workload is ready.
    await knownValue(formed.members);
    const commands = releases.map(({ release }) => release.command);
    if (results.every(Boolean)) await verifyHealth(engines, commands);
  };
  return {
    resources: [portProxies, proxies, ...apps, ...beforeJobs, ...declaredJobs, scheduler],
    volumes: declaredVolumes(plan),
    imagesChecked: Promise.all(apps.map((app) => app.imageChecked)),
    isDone: verify(),
  };
}

function whenCreated(components: readonly (Pick<App, "containers"> | undefined)[]) {
  const ids = components.flatMap((component) => component?.containers ?? []);
  return Promise.all(ids.map(knownValue));
}
