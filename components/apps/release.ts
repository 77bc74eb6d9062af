import * as pulumi from "@pulumi/pulumi";
import * as docker from "@pulumi/docker";
import { releaseName } from "../../lib/apps/recorded.ts";
import type { GroupApp } from "../../lib/plan/members.ts";
import type { ReleaseInput, AppRelease } from "../../lib/apps/releaseInput.ts";
import { irreversibleNote } from "../../lib/apps/releaseOutcome.ts";
import { unreleasedNote } from "../../lib/apps/unreleased.ts";
import { balancerGroup } from "../../lib/settings/groups.ts";
import type { Images } from "../image/images.ts";
import { engineOf, type StackEngines } from "../members/engines.ts";
import { type StackPlan, after } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";
import { isUnitTest } from "../stack/unitTest.ts";
import { checkOf } from "../../lib/apps/instances.ts";
import type { JobRemovalInput } from "../../lib/containers/lifecycle.ts";
import { appType } from "../../lib/cluster/resourceTypes.ts";
import { engineEnvironment } from "../../lib/engine/host.ts";
import { declareKeptVolumes, declareAppVolumes } from "./appVolumes.ts";
import { verifyRelease } from "./completion.ts";
import { GroupProxies, type GroupProxy } from "./groupProxies.ts";
import { ownMounts, sharedMounts } from "./instanceData.ts";
import { holdsOwnName, unchangedContainer } from "./instanceSpec.ts";
import { declareClock, declareHeldPorts } from "./ownContainers.ts";
import { declareAppImages } from "./appImages.ts";
import { type ContainerPlace, instanceArgs, releaseArgs } from "./instanceArgs.ts";

interface AppArgs extends Pick<ContainerPlace, "plan" | "groupApp"> {
  /** The name of its network. */
  readonly network: pulumi.Input<string>;
  readonly engines: StackEngines;
  /** Undefined if the instances have the group's name themselves. */
  readonly proxies: readonly GroupProxy[] | undefined;
}

/** The containers of an app beside its members. The release starts new ones and lets them take over. */
class App extends pulumi.ComponentResource {
  readonly released: pulumi.Output<AppRelease>;
  readonly containers: readonly pulumi.Output<string>[];

  constructor(name: string, args: AppArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan, groupApp } = args;
    const { group, app, instances } = groupApp;
    super(appType, name, { group }, opts);

    const engines = args.engines.filter(({ named }) =>
      instances.some(({ engine }) => engine === named?.name),
    );
    const images = declareAppImages(name, plan, groupApp, engines, this);
    const hasProxy = args.proxies !== undefined;
    const places = instances.map((instance) => {
      const { named, link } = engineOf(engines, instance);
      // The provider would delete the old one first.
      const opts = { parent: this, provider: link.providers.docker, deleteBeforeReplace: false };
      // In a unit test only the name is known.
      const image = isUnitTest() ? pulumi.output(images.ref) : images.idOn(instance.engine);
      return { ...args, hasProxy, image, version: images.ref, instance, named, opts };
    });
    const first = places[0]!;
    // Only a stack on one engine has them.
    const shared = declareAppVolumes(plan, sharedMounts(plan, groupApp), undefined, first.opts);
    const containers = places.map((place) => {
      const { instance, named, opts } = place;
      const { id, name: member } = instance;
      const own = declareAppVolumes(plan, ownMounts(plan, groupApp, instance), named, opts);
      const volumes = [...shared, ...own];
      const { id: container } = new docker.Container(`${id}-app`, instanceArgs(place, volumes), {
        ...opts,
        ...(app.schedule === undefined
          ? // The release sets it. After a refresh the provider would let Docker restart a rejected container.
            { ignoreChanges: ["restart"] }
          : { retainOnDelete: true, dependsOn: this.#declareRemoval(place, images.built) }),
      });
      return { id, member, container, engine: named };
    });
    if (pulumi.runtime.isDryRun() && app.schedule === undefined) noteUnreleased(plan, groupApp);
    if (app.schedule === undefined) noteRisks(plan, groupApp, hasProxy);
    this.containers = containers.map(({ container }) => container);
    const command =
      app.release.length > 0
        ? new docker.Container(plan.nameOf(`${group}-release`), releaseArgs(first), first.opts)
        : undefined;
    const balancer = plan.agents.joiners.find((joiner) => joiner.group === balancerGroup);
    // What is undefined is not in the state.
    this.released = pulumi.output({
      group,
      instances: containers,
      check: checkOf(app),
      atOnce: plan.settings.maxUnavailable,
      after: app.after.length > 0 ? app.after : undefined,
      stopFirst: app.stopFirst || undefined,
      release: command && {
        container: command.id,
        engine: first.named,
        timeout: app.releaseTimeout,
      },
      askedBy: app.network === undefined ? undefined : balancer?.name,
      isPulled: images.isPulled?.apply((isPulled) => isPulled || undefined),
      assets: app.assets,
      sharedVolumes: shared.length > 0 ? shared.map(({ name }) => name) : undefined,
      startTimeout: app.startTimeout,
      stopTimeout: app.stopTimeout,
      minUptime: app.minUptime,
      proxies: args.proxies && [...args.proxies],
    });
  }

  /** Removes the containers of a job when it is taken out: Pulumi leaves the former one to the clock. */
  #declareRemoval(
    { plan, groupApp, network, instance, named }: ContainerPlace,
    image: pulumi.Resource | undefined,
  ) {
    // The containers are removed before the network and the image that they use.
    const job: JobRemovalInput = { labels: plan.labels, group: groupApp.group };
    const run = {
      delete: "jobRemoval",
      input: pulumi.output(network).apply(() => job),
      triggers: [instance.engine ?? ""],
      environment: named && engineEnvironment(named),
    };
    const options = { parent: this, dependsOn: image ?? [] };
    return runProgram(`${instance.id}-removal`, run, options);
  }
}

/** A preview shows no change of a container that a failed `up` has created, although the next `up` releases it. */
function noteUnreleased({ engineState }: StackPlan, { instances }: GroupApp): void {
  for (const { id, name } of instances.filter(({ name }) => engineState.awaitsRelease(name))) {
    void pulumi.log.info(unreleasedNote(id, engineState.recorded.releasedContainers.get(name)));
  }
}

/** Says in a preview what the release of an app with volumes cannot undo, and which clients have to be restarted once. */
function noteRisks(plan: StackPlan, groupApp: GroupApp, hasProxy: boolean): void {
  const { group, app, instances } = groupApp;
  const replaced = instances.flatMap((instance) =>
    unchangedContainer(plan, groupApp, instance)
      ? []
      : (plan.engineState.recorded.apps.get(instance.name) ?? []),
  );
  const shared = Object.values(app.sharedVolumes);
  const hasData = replaced.some(({ volumes }) =>
    [...volumes.keys()].some((path) => !shared.includes(path)),
  );
  if (hasData && pulumi.runtime.isDryRun()) void pulumi.log.info(irreversibleNote(group));
  const hasClients = plan.agents.apps.some(
    (other) => other !== groupApp && other.app.network === app.network && !other.app.schedule,
  );
  if (hasProxy && hasClients && replaced.some(({ aliases }) => aliases.includes(group))) {
    void pulumi.log.warn(
      `${group} gets a stable address with this release. A client that resolves its name only once, such as nginx, still has ` +
        "the previous address: restart it after this `up`. Later releases keep the address.",
    );
  }
}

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
    const own = proxies?.byGroup.get(groupApp.group);
    const args = { plan, groupApp, network: networkOf(groupApp), engines, proxies: own };
    return new App(nameOf(`${groupApp.group}-app`), args, after(plan, ...first));
  };
  const ports = declareHeldPorts(plan, balancer?.id, network, formed);
  const jobs = agents.apps.filter(({ app }) => app.schedule !== undefined);
  const declareJobs = (...first: readonly pulumi.Resource[]) => {
    const declared = jobs.map((job) => declare(job, ...first));
    const hasClock = jobs.length > 0 || settings.startAfterPowerLoss;
    return hasClock ? [...declared, declareClock(plan, jobs, engines, declared)] : [];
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
    unrecorded: plan.engineState.unrecordedRelease,
  });
  const name = nameOf(releaseName);
  const options = after(plan, formed, ...apps);
  const release = new pulumi.ComponentResource("serf:cluster:Release", name, {}, options);
  // The output of the last run says what the instances have answered.
  const run = { create: "release", input, remembers: true };
  const program = runProgram(name, run, { parent: release });
  return {
    // If the apps go on as before, so do the jobs.
    resources: [...ports, ...(proxies ? [proxies] : []), ...apps, release, ...declareJobs(release)],
    isReleased: verifyRelease(
      program,
      apps.flatMap(({ containers }) => containers),
    ),
  };
}
