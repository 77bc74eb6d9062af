import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { checkOf } from "../../lib/apps/instances.ts";
import type { AppRelease } from "../../lib/apps/releaseInput.ts";
import { appType } from "../../lib/naming/resourceTypes.ts";
import type { JobRemovalInput } from "../../lib/cluster/containers/lifecycle.ts";
import { engineEnvironment } from "../../lib/docker/host.ts";
import { balancerGroup } from "../../lib/settings/groups.ts";
import { engineOf, type StackEngines } from "../cluster/engines.ts";
import { runProgram } from "../stack/runProgram.ts";
import { isUnitTest } from "../stack/runMode.ts";
import { declareAppImages } from "./appImages.ts";
import { declareAppVolumes } from "./appVolumes.ts";
import type { GroupProxies } from "./groupProxies.ts";
import { type ContainerPlace, instanceArgs, releaseArgs } from "./instanceArgs.ts";
import { ownMounts, sharedMounts } from "./instanceData.ts";
import { announceRelease } from "./releaseNotes.ts";

interface AppArgs extends Pick<ContainerPlace, "plan" | "groupApp"> {
  /** The name of its network. */
  readonly network: pulumi.Input<string>;
  readonly engines: StackEngines;
  /** Those of all groups; undefined if no group has one. */
  readonly proxies: GroupProxies | undefined;
}

/** The containers of an app beside its members. The release starts new ones and lets them take over. */
export class App extends pulumi.ComponentResource {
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
    const proxies = args.proxies?.byGroup.get(group);
    const hasProxy = proxies !== undefined;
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
          ? // The release sets `restart`. After a refresh the provider would let Docker restart a rejected container.
            // A destroy stops the proxies last, so that apps can close their connections.
            { ignoreChanges: ["restart"], dependsOn: args.proxies ?? [] }
          : { retainOnDelete: true, dependsOn: this.#declareRemoval(place, images.built) }),
      });
      return { id, member, container, engine: named };
    });
    if (app.schedule === undefined) announceRelease(first);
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
      proxies: proxies && [...proxies],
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
