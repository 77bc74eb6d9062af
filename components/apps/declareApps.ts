import * as pulumi from "@pulumi/pulumi";
import { planApp } from "../../lib/apps/plan/app.ts";
import type { GroupApp } from "../../lib/apps/plan/groupApps.ts";
import { declaredVolumes } from "../../lib/apps/plan/instanceData.ts";
import { inStartOrder } from "../../lib/apps/plan/startOrder.ts";
import { releaseName } from "../../lib/apps/recorded.ts";
import type { ReleaseInput } from "../../lib/apps/releaseInput.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { type Stored, storedEngine, storedEngines } from "../../lib/docker/storedEngines.ts";
import { balancerGroup } from "../../lib/settings/apps/groups.ts";
import type { StackEngines } from "../cluster/engines.ts";
import type { Images } from "../cluster/images.ts";
import type { DeclaredLayer } from "../stack/outputs.ts";
import { optionsAfter } from "../stack/stackPlan.ts";
import { App } from "./app.ts";
import { SharedVolumes } from "./appVolumes.ts";
import { verifyRelease } from "./completion.ts";
import {
  declareGroupProxies,
  declarePortProxies,
  declareScheduler,
  networkOf,
} from "./declareSupport.ts";
import type { AppsPlan } from "./layer.ts";
import { Release } from "./release.ts";
import { logReleaseNotes } from "./releaseNotes.ts";

/** @param formed completes when the members are alive. Health checks reach the instances through the members. */
export function declareApps(
  plan: AppsPlan,
  images: Images,
  engines: StackEngines,
  formed: pulumi.Resource,
): DeclaredLayer {
  const { nameOf, settings, agents, labels } = plan;
  const volumes = declaredVolumes(plan);
  const beforeProxies = Promise.withResolvers<pulumi.Resource[]>();
  const proxies = declareGroupProxies(plan, engines, beforeProxies.promise);
  const portProxies = declarePortProxies(plan, images, engines, formed);

  const balancer = agents.joiners.find(({ group }) => group === balancerGroup);
  const sharedVolumes = new SharedVolumes();
  const appsByGroup = new Map<string, App>();
  const declare = (groupApp: GroupApp, dependency?: pulumi.Resource) => {
    const { group, app } = groupApp;
    const args = {
      plan: planApp(plan, groupApp),
      network: networkOf(groupApp, engines),
      engines,
      proxies,
      sharedVolumes,
      after: app.after.map((other) => appsByGroup.get(other)!),
      maxUnavailable: settings.maxUnavailable,
      // The balancer is the only member that is attached to app networks.
      checkedFrom: app.network === undefined ? undefined : balancer?.name,
    };
    if (app.schedule === undefined) logReleaseNotes(plan, groupApp, args.plan);
    return new App(nameOf(`${group}-app`), args, optionsAfter(plan, dependency));
  };
  const jobs = plan.apps.filter(({ app }) => app.schedule !== undefined);
  const declareJobs = (dependency: pulumi.Resource) => {
    const declared = jobs.map((job) => declare(job, dependency));
    return [...declared, declareScheduler(plan, jobs, engines, declared)];
  };
  const longRunning = plan.apps.filter((app) => !jobs.includes(app));
  for (const app of inStartOrder(longRunning)) appsByGroup.set(app.group, declare(app));
  // In the order of the settings, which the release's input has in existing states.
  const apps = longRunning.map(({ group }) => appsByGroup.get(group)!);
  beforeProxies.resolve(Promise.all(apps.map((app) => app.prepared)).then(() => [formed]));
  if (apps.length === 0 && balancer === undefined) {
    // Obsolete files are removed from a job's volumes with the image of a member.
    return { resources: declareJobs(formed), volumes, isDone: Promise.resolve() };
  }

  const input: pulumi.Output<Stored<ReleaseInput>> = pulumi.output({
    labels,
    engines: storedEngines(engines),
    apps: apps.map(({ released }) => released),
    balancing: balancingOf(plan, engines),
    unrecorded: plan.appState.unrecordedRelease,
  });
  const release = new Release(nameOf(releaseName), { input }, optionsAfter(plan, formed, ...apps));
  const containers = apps.flatMap((app) => app.containers);
  return {
    // Jobs get their new version only if the release succeeds.
    resources: [portProxies, proxies, ...apps, release, ...declareJobs(release)],
    volumes,
    imagesChecked: Promise.all(apps.map((app) => app.imageChecked)),
    isDone: verifyRelease(engines, release.command, containers),
  };
}

/** The balancers and their configuration; undefined if the stack has no balancer. */
function balancingOf({ agents, balancer, settings }: AppsPlan, engines: StackEngines) {
  if (balancer === undefined) return undefined;
  const { guests, secrets, subnet } = settings;
  const certificate = balancer.settings.tls?.certificate;
  return {
    settings: balancer.settings,
    revision: balancer.revision,
    subnet,
    apps: balancer.apps.map((app) => ({ ...app, guests })),
    certificate: certificate === undefined ? undefined : pulumi.secret(secrets[certificate]!),
    balancers: agents.joiners
      .filter(({ group }) => group === balancerGroup)
      .map((member) => {
        const engine = engineNamed(engines, member.engine);
        return { container: member.name, engine: storedEngine(engine), ...engine.storage.files };
      }),
  };
}
