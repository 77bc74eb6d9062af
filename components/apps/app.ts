import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { mayPassSecrets } from "../../lib/apps/entrypoint.ts";
import { checkOf } from "../../lib/apps/instances.ts";
import type { JobRemovalInput } from "../../lib/apps/jobs.ts";
import type { AppPlan, PlannedContainer, PlannedInstance } from "../../lib/apps/plan/app.ts";
import type { AppRelease, OtherApp } from "../../lib/apps/release/input.ts";
import { checkedApp } from "../../lib/apps/startCheck.ts";
import type { PlannedVolume } from "../../lib/cluster/data/volumes.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { type Stored, storedEngine, storedVariables } from "../../lib/docker/storedEngines.ts";
import { appType } from "../../lib/naming/resourceTypes.ts";
import { declareDataVolume, volumeRecord } from "../cluster/dataVolumes.ts";
import type { StackEngine, StackEngines } from "../cluster/engines.ts";
import { checkStart, encryptedOutputs } from "../cluster/userContainer.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { isUnitTest } from "../runtime/runMode.ts";
import { runScript } from "../runtime/runScript.ts";
import type { GroupContainer, GroupContainers } from "../planning/model/groupContainers.ts";
import { declareAppImage, type DeclaredImage } from "./appImages.ts";
import type { MountedVolume, SharedVolumes } from "./appVolumes.ts";
import type { ContainerContext } from "./containerContext.ts";
import { type GroupProxies, networkOf } from "./groupProxies.ts";
import { warnOfUnheededCheck } from "./healthCheckArgs.ts";
import { prepareInstance, instanceArgs, releaseArgs, settledOptions } from "./instanceArgs.ts";
import { declarePreparation } from "./preparation.ts";
import { stopRuleOf } from "../../lib/apps/stopFirst.ts";

export interface AppArgs {
  /** The app's settings, image, instances and volumes. */
  readonly plan: AppPlan;
  /** The stack's Docker engines. */
  readonly engines: StackEngines;
  /** The proxies of all groups; undefined if no group has one. */
  readonly proxies: GroupProxies | undefined;
  /** The shared volumes of all groups. */
  readonly sharedVolumes: SharedVolumes;
  /** Knows the containers of the groups in the setting `after`, and gets those of this app. */
  readonly groupContainers: GroupContainers;
  /** How many instances a release may replace at once; undefined for all. */
  readonly maxUnavailable: number | undefined;
}

/**
 * The containers of an app, one beside each member of its group. The release starts them and switches traffic to them.
 */
export class App extends pulumi.ComponentResource {
  /** The app's part of the release input. */
  readonly released: pulumi.Output<Stored<AppRelease>>;
  /** What the stack's other releases need to keep the balancers' routes to the app. */
  readonly routed: Pick<OtherApp, "group" | "stopFirst"> & {
    readonly sharedVolumes: pulumi.Input<string>[] | undefined;
  };
  /** The IDs of the instances' containers. */
  readonly containers: readonly pulumi.Output<string>[];
  /** Resolves when the image is built or pulled, and has passed `checkStart`. Unlike `prepared`, it needs no network. */
  readonly imageChecked: Promise<unknown>;
  /** Resolves when the image is built or pulled, and nothing in it keeps the containers from being created. */
  readonly prepared: Promise<unknown>;
  readonly #containerArgs: docker.ContainerArgs[] = [];
  readonly #volumes: docker.Volume[] = [];

  constructor(name: string, args: AppArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan } = args;
    const { group, app, instances, releaseCommand } = plan;
    super(appType, name, { group }, opts);
    identify(this, { group });

    const engines = args.engines.filter(({ name }) =>
      instances.some(({ engine }) => engine === name),
    );
    const network = networkOf(app, args.engines);
    const image = declareAppImage(name, plan.image, engines, this);
    const proxies = args.proxies?.byGroup.get(group);
    // Only single-engine stacks have shared volumes.
    const owned = plan.sharedVolumes.map((planned) => {
      const volume = this.#declareVolume(planned, engines[0]!);
      args.sharedVolumes.set(planned.name, volume.name);
      return volume;
    });
    const borrowed = plan.borrowedVolumes.map(({ path, name }) => ({
      path,
      name: args.sharedVolumes.get(name),
    }));
    const shared = [...owned, ...borrowed];
    const containers = new Map<PlannedContainer, pulumi.Output<string>>();
    const checkedImages: pulumi.Output<string>[] = [];
    const resources: GroupContainer[] = [];
    for (const engine of engines) {
      // In a unit test only the name is known.
      const id = isUnitTest() ? pulumi.output(plan.image.ref) : image.idOn(engine.name);
      const checked = checkedImage(plan, engine, id);
      checkedImages.push(checked);
      const context = { plan, network, image: checked, engine, hasProxy: proxies !== undefined };
      const stoppedLater = args.groupContainers
        .on(engine, app.after)
        .then((upstream) => [...upstream, ...(args.proxies ? [args.proxies] : [])]);
      const declared = this.#declareContainers(name, context, { shared, image, stoppedLater });
      for (const [planned, resource] of declared) {
        containers.set(planned, resource.id);
        resources.push({ resource, engine });
      }
    }
    args.groupContainers.set(group, resources);

    this.containers = instances.map((instance) => containers.get(instance)!);
    this.imageChecked = Promise.all(checkedImages.map((id) => knownValue(id)));
    this.prepared = knownValue(pulumi.output(this.#containerArgs));
    const locate = (planned: PlannedContainer) => ({
      container: containers.get(planned)!,
      engine: storedEngine(engineNamed(engines, planned.engine)),
    });
    // Undefined values are left out of the state.
    const stopFirst = stopRuleOf(app, instances.length);
    const sharedVolumes = shared.length > 0 ? shared.map(({ name }) => name) : undefined;
    this.routed = { group, stopFirst, sharedVolumes };
    this.released = pulumi.output({
      group,
      instances: instances.map((instance) => ({
        id: instance.hostname,
        member: instance.member,
        ...locate(instance),
      })),
      check: checkOf(app),
      atOnce: args.maxUnavailable,
      after: app.after.length > 0 ? app.after : undefined,
      stopFirst,
      release: releaseCommand && { ...locate(releaseCommand), timeout: app.releaseTimeout },
      isPulled: image.isPulled?.apply((isPulled) => isPulled || undefined),
      assets: app.assets,
      sharedVolumes,
      startTimeout: app.startTimeout,
      stopTimeout: app.stopTimeout,
      minUptime: app.minUptime,
      aliases: app.aliases.length > 0 ? app.aliases : undefined,
      proxies: proxies && [...proxies],
    });
    this.registerOutputs(volumeRecord(this.#volumes));
  }

  /** Declares the instances on one engine, and the container of the `release` command if it runs there. */
  #declareContainers(
    name: string,
    context: ContainerContext,
    { shared, image, stoppedLater }: OnEngine,
  ): Map<PlannedContainer, docker.Container> {
    const { engine } = context;
    const { app, instances, releaseCommand } = context.plan;
    const common = {
      ...this.#optionsOn(engine),
      ...encryptedOutputs({
        uploads: Object.keys(app.files).length > 0,
        envs: Boolean(app.fileVariables?.length),
        entrypoints: mayPassSecrets(app),
        command: mayPassSecrets(app),
      }),
    };
    const isHere = (container: PlannedContainer) => container.engine === engine.name;
    const prepared = instances.filter(isHere).map((instance) => {
      const own = instance.volumes.map((volume) => this.#declareVolume(volume, engine));
      return prepareInstance(context, instance, [...shared, ...own]);
    });
    const commands = declarePreparation(name, context, prepared, this);
    const declared = new Map<PlannedContainer, docker.Container>();
    for (const preparedInstance of prepared) {
      const { instance } = preparedInstance;
      const settled = settledOptions(app, instance);
      // The release sets `restart`. After a refresh the provider would let Docker restart a rejected container.
      const lifecycle =
        app.schedule === undefined
          ? {
              ignoreChanges: ["restart", ...settled],
              dependsOn: [...commands, promised(stoppedLater)],
            }
          : {
              retainOnDelete: true,
              ignoreChanges: settled,
              dependsOn: [...commands, this.#declareJobRemoval(context, instance, image)],
            };
      const args = instanceArgs(context, preparedInstance);
      this.#containerArgs.push(args);
      declared.set(
        instance,
        new docker.Container(instance.resource, args, { ...common, ...lifecycle }),
      );
    }
    if (releaseCommand === undefined || !isHere(releaseCommand)) return declared;
    const args = releaseArgs(context, releaseCommand, shared);
    this.#containerArgs.push(args);
    const container = new docker.Container(releaseCommand.resource, args, {
      ...common,
      dependsOn: commands,
      ignoreChanges: settledOptions(app, releaseCommand),
    });
    return declared.set(releaseCommand, container);
  }

  #declareVolume(planned: PlannedVolume, engine: StackEngine): MountedVolume {
    const resource = declareDataVolume(planned, this.#optionsOn(engine));
    this.#volumes.push(resource);
    return { path: planned.path, name: resource.name, resource };
  }

  #optionsOn({ link }: StackEngine): pulumi.CustomResourceOptions {
    // The provider would delete the old container first.
    return { parent: this, provider: link.providers.docker, deleteBeforeReplace: false };
  }

  /** Removes the containers of a job when the job is removed: Pulumi leaves the previous one to the scheduler. */
  #declareJobRemoval(
    { plan: { labels, group }, network, engine, image: checked }: ContainerContext,
    instance: PlannedInstance,
    image: DeclaredImage,
  ): pulumi.Resource {
    const job: JobRemovalInput = { labels, group };
    // The containers are removed before the network and the image that they use.
    const run = {
      identity: { engine: engine.name },
      delete: "jobRemoval",
      input: pulumi.output(network).apply(() => job),
      triggers: [instance.engine ?? ""],
      environment: storedVariables(engine),
    };
    // Through the provider, the command is dropped from the state with a lost engine.
    const dependency = engine.name === undefined ? image.built : engine.link.providers.docker;
    const whenImageWorks = promised(knownValue(checked).then(() => []));
    return runScript(`${instance.hostname}-removal`, run, {
      parent: this,
      dependsOn: [dependency ?? [], whenImageWorks].flat(),
      // At the end of an `up` it would take the new container too, if the job has returned to that engine.
      deleteBeforeReplace: true,
    });
  }
}

/** The ID of an app's image on an engine, once the app's new containers are known to be able to start in it. */
function checkedImage(
  { group, app, image, instances, labels }: AppPlan,
  engine: StackEngine,
  imageId: pulumi.Output<string>,
): pulumi.Output<string> {
  const check = async (id: string | undefined) => {
    await warnOfUnheededCheck(engine, id ?? image.ref, { group, app });
    const isChanged = instances.some(
      ({ engine: name, hasSameSettings, recorded }) =>
        name === engine.name && !(hasSameSettings && recorded!.image === id),
    );
    if (isChanged) await checkStart(engine, { ref: image.ref, id }, checkedApp(group, app), labels);
  };
  return pulumi.all([imageId, knownValue(imageId).then(check)]).apply(([id]) => id);
}

interface OnEngine {
  readonly shared: readonly MountedVolume[];
  readonly image: DeclaredImage;
  /** What a destroy stops after the instances, which may still use it while they shut down. */
  readonly stoppedLater: Promise<readonly pulumi.Resource[]>;
}
