import * as pulumi from "@pulumi/pulumi";
import { releaseName } from "../../lib/apps/recorded.ts";
import type { ReleaseInput } from "../../lib/apps/releaseInput.ts";
import type { GroupApp } from "../../lib/cluster/plan/members.ts";
import { balancerGroup } from "../../lib/settings/groups.ts";
import type { Images } from "../cluster/images.ts";
import { engineOf, type StackEngines } from "../cluster/engines.ts";
import { type StackPlan, after } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";
import { App } from "./app.ts";
import { declareKeptVolumes } from "./appVolumes.ts";
import { verifyRelease } from "./completion.ts";
import { GroupProxies } from "./groupProxies.ts";
import { holdsOwnName } from "./instanceSpec.ts";
import { declareClock, declareHeldPorts } from "./ownContainers.ts";

/** The balancers, which are joiners of a group of their own, and what they have to know. */
function balancingOf({ agents, settings }: StackPlan, engines: StackEngines) {
  const { balancer, guests, secrets, subnet } = settings;
  if (balancer === undefined) return undefined;
  const own = balancer.tls?.certificate;
  return {
    settings: balancer,
    subnet,
    apps: agents.balanced.map((app) => ({ ...app, guests })),
    certificate: own === undefined ? undefined : pulumi.secret(secrets[own]!),
    balancers: agents.joiners
      .filter(({ group }) => group === balancerGroup)
      .map((balancer) => {
        const { named, storage } = engineOf(engines, balancer);
        return { container: balancer.name, engine: named, ...storage.files };
      }),
  };
}

/** @param formed what must exist before an instance can be asked whether it answers. */
export function declareApps(
  plan: StackPlan,
  { balancer }: Images,
  engines: StackEngines,
  formed: pulumi.Resource,
) {
  const { nameOf, settings, agents, labels } = plan;
  const network = engines[0].network.networkName;
  declareKeptVolumes(plan, engines);
  const networkOf = ({ app }: GroupApp) =>
    app.network === undefined ? network : pulumi.interpolate`${network}-${app.network}`;
  const proxied = agents.apps.filter((app) => !holdsOwnName(plan, app));
  const proxies =
    proxied.length > 0
      ? new GroupProxies(nameOf("proxies"), { plan, apps: proxied, engines, networkOf })
      : undefined;
  const declare = (groupApp: GroupApp, ...first: readonly pulumi.Resource[]) => {
    const args = { plan, groupApp, network: networkOf(groupApp), engines, proxies };
    return new App(nameOf(`${groupApp.group}-app`), args, after(plan, ...first));
  };
  const ports = declareHeldPorts(plan, balancer?.id, network, formed);
  const jobs = agents.apps.filter(({ app }) => app.schedule !== undefined);
  const declareJobs = (...first: readonly pulumi.Resource[]) => {
    const declared = jobs.map((job) => declare(job, ...first));
    const hasScheduler = jobs.length > 0 || settings.startAfterPowerLoss;
    return hasScheduler ? [...declared, declareClock(plan, jobs, engines, declared)] : [];
  };
  const apps = agents.apps.filter((one) => !jobs.includes(one)).map((one) => declare(one));
  if (apps.length === 0 && settings.balancer === undefined) {
    return { resources: declareJobs(), isReleased: Promise.resolve() };
  }
  const input: pulumi.Output<ReleaseInput> = pulumi.output({
    labels,
    engines: engines.flatMap(({ named }) => named ?? []),
    apps: apps.map(({ released }) => released),
    balancing: balancingOf(plan, engines),
    unrecorded: plan.generations.unrecordedRelease,
  });
  const name = nameOf(releaseName);
  const options = after(plan, formed, ...apps);
  const release = new pulumi.ComponentResource("serf:cluster:Release", name, {}, options);
  // The output of the last run says what the instances have answered.
  const run = { create: "release", input, remembers: true };
  const program = runProgram(name, run, { parent: release });
  return {
    // Jobs get their new version only if the release succeeds.
    resources: [...ports, ...(proxies ? [proxies] : []), ...apps, release, ...declareJobs(release)],
    isReleased: verifyRelease(
      program,
      apps.flatMap(({ containers }) => containers),
    ),
  };
}
