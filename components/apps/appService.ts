import type { local } from "@pulumi/command";
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { mayPassSecrets, programBehind, secretsEntrypoint } from "../../lib/apps/entrypoint.ts";
import { readUploads } from "../../lib/cluster/files/uploads.ts";
import { checkOf } from "../../lib/apps/instances.ts";
import { planAppImage } from "../../lib/apps/plan/images.ts";
import type { PlannedAppService } from "../../lib/apps/plan/services.ts";
import { describeAppTask, serviceSpec } from "../../lib/apps/plan/task.ts";
import type { ServiceTraffic } from "../../lib/apps/serviceTraffic.ts";
import { assignments } from "../../lib/cluster/containers/userContainer.ts";
import { serviceDataLosses } from "../../lib/cluster/data/imageFolders.ts";
import { EngineError } from "../../lib/docker/api.ts";
import { maskedValues, secretPath } from "../../lib/docker/secrets.ts";
import { labelList, specLabel } from "../../lib/naming/labels.ts";
import { appServiceName } from "../../lib/naming/names.ts";
import { appServiceType } from "../../lib/naming/resourceTypes.ts";
import { secretsOf } from "../../lib/settings/program/usedSecrets.ts";
import { encryptedOutputs, secretIf } from "../cluster/userContainer.ts";
import { readImageFolders, refuseLosses } from "../planning/checks/dataChecks.ts";
import { identify } from "../runtime/resourceRecord.ts";
import { isUnitTest } from "../runtime/runMode.ts";
import { runScript } from "../runtime/runScript.ts";
import type { SwarmBase } from "../swarm/declareServices.ts";
import { declareConfig, type SwarmSecret } from "../swarm/files.ts";
import { serviceAuth } from "../swarm/registryLogin.ts";
import { declareServiceImage } from "./appImages.ts";
import type { AppsPlan } from "./layer.ts";

export interface AppServiceArgs {
  /** The app's settings, and how many instances it has. */
  readonly service: PlannedAppService;
  readonly plan: AppsPlan;
  /** The network, and the first agents, which send the health checks. */
  readonly base: SwarmBase;
  /** The entries of the setting `secrets`, by name. */
  readonly secrets: ReadonlyMap<string, SwarmSecret>;
}

/**
 * A group's app as a Swarm service. Swarm schedules its tasks.
 *
 * Each change creates a new service beside the old one, which Pulumi deletes last. Swarm's own update would stop an
 * instance before its replacement is ready, even if only the replica count changes: the provider sends environment
 * variables in random order, which Swarm treats as a change.
 */
export class AppService extends pulumi.ComponentResource {
  /** Completes when the instances are healthy. Until then the balancers keep their current configuration. */
  readonly healthy: pulumi.Resource;
  /**
   * Waits until all balancers of the formed cluster have switched traffic to the new service. Returns the last step.
   */
  readonly serve: (formation: pulumi.Resource) => local.Command;

  constructor(name: string, args: AppServiceArgs, opts?: pulumi.ComponentResourceOptions) {
    const { plan } = args;
    const { labels, names, recordedApps, settings } = plan;
    const { network, running } = args.base;
    const { group, app, replicas } = args.service;
    super(appServiceType, name, { group }, opts);
    identify(this, { group });

    const engine = { ...plan.engines[0], link: plan.link };
    const resource = appServiceName(names.prefix, group);
    const auth = serviceAuth(plan, resource, app.image);
    const planned = planAppImage(plan, args.service);
    const image = { ref: planned.ref, reference: declareServiceImage(name, planned, engine, this) };
    const task = describeAppTask(args.service, labels, image.ref);
    const owner = { fileUid: "0", fileGid: "0" };
    const configs = readUploads(app).map(({ content, path, isExecutable, mode }, index) => ({
      ...declareConfig(`${name}-file-${index + 1}`, pulumi.secret(content), labels, this),
      ...owner,
      fileName: path,
      fileMode: mode ?? (isExecutable ? 0o555 : 0o444),
    }));
    const secrets = secretsOf(app).map((name) => ({
      ...args.secrets.get(name)!,
      ...owner,
      fileName: secretPath(name),
      fileMode: 0o444,
    }));
    const version = pulumi
      .all([
        image.reference,
        ...secrets.map(({ secretId }) => secretId),
        ...configs.map(({ configId }) => configId),
      ])
      .apply((read) => serviceSpec(read, task, app, recordedApps.serviceWaits));
    const { spec } = version;
    const hasEnvFile = Boolean(app.fileVariables?.length);
    const entry = task.secretEnvironment && secretsEntrypoint(task.secretEnvironment);
    const commands = entry ?? task.entrypoint;
    const wrappedCommand = async () => {
      if (isUnitTest()) return [...app.entrypoint, ...task.arguments];
      const variables = assignments(app.environment);
      // The manager also has the image, under its original name unless its tag has moved since a plan was saved.
      const selected = planned.kind === "pulled" ? planned.tagOn(engine.name).selected : undefined;
      const onManager = selected?.id ?? image.ref;
      try {
        return await programBehind(engine, onManager, app.command, variables, app.entrypoint);
      } catch (error) {
        const isOffline = pulumi.runtime.isDryRun() && error instanceof EngineError;
        const recorded = recordedApps.appArguments.get(resource);
        if (!isOffline || recorded === undefined) throw error;
        return [...recorded];
      }
    };
    const checkedImage = image.reference.apply(async (reference) => {
      refuseLosses(
        serviceDataLosses(group, app, (await readImageFolders(engine, image.ref)) ?? []),
      );
      return reference;
    });
    const service = new docker.Service(
      resource,
      {
        // No `name`: Pulumi auto-names each new service after the resource.
        labels: [...labelList(task.labels), { label: specLabel, value: spec }],
        ...(auth && { auth }),
        mode: { replicated: { replicas } },
        taskSpec: {
          containerSpec: {
            image: checkedImage,
            ...(commands && { commands: [...commands] }),
            args: entry
              ? secretIf(mayPassSecrets(app), image.reference.apply(wrappedCommand))
              : [...task.arguments],
            env: hasEnvFile ? pulumi.secret(version.environment) : task.environment,
            ...(task.user !== undefined && { user: task.user }),
            ...(task.init && { init: true }),
            hostname: task.hostname,
            labels: labelList(task.labels),
            stopGracePeriod: task.stopGrace,
            secrets,
            ...(configs.length > 0 && { configs }),
          },
          // The provider crashes on empty limits.
          ...(Object.keys(task.limits).length > 0 && { resources: { limits: task.limits } }),
          restartPolicy: { condition: "any", delay: "1s", window: "0s" },
          networksAdvanceds: [{ id: network.id, aliases: task.aliases }],
          logDriver: task.logDriver,
          placement: { constraints: task.constraints },
        },
        endpointSpec: { mode: "dnsrr" },
      },
      {
        parent: this,
        ignoreChanges: ["taskSpec.placement.platforms", "taskSpec.forceUpdate"],
        replaceOnChanges: ["*"],
        ...encryptedOutputs({ taskSpec: hasEnvFile }),
      },
    );

    const check = checkOf(app);
    const hasBalancer = check !== undefined && settings.balancer !== undefined;
    // A wait masks these in the app's log.
    const masked = [
      ...secretsOf(app).map((name) => settings.secrets[name]!),
      ...maskedValues(assignments(app.environment)),
    ];
    /** @param isBalanced whether to check the balancers instead of the app's instances. */
    const declareWait = (
      step: "trial" | "start",
      create: string,
      isBalanced: boolean,
      dependency: pulumi.Resource,
    ) => {
      const input = pulumi.all([service.name, spec]).apply(([name, spec]): ServiceTraffic => ({
        group,
        services: [{ name, group, replicas, tags: {}, spec }],
        network: names.network,
        labels,
        timeout: settings.convergenceTimeout,
        isBalanced,
        check: isBalanced ? undefined : check,
        startTimeout: app.startTimeout,
        stopTimeout: app.stopTimeout,
        ...(masked.length > 0 && { secrets: masked }),
      }));
      const options = { parent: this, dependsOn: [service, dependency] };
      return runScript(
        `${name}-${step}`,
        {
          identity: { role: step === "trial" ? "serviceTrial" : "serviceStart" },
          create,
          input: secretIf(masked.length > 0, input),
        },
        options,
      );
    };
    const healthy = hasBalancer
      ? declareWait("trial", "apps try", false, running)
      : declareWait("start", "apps serve", false, running);
    this.healthy = healthy;
    this.serve = (formation) =>
      hasBalancer ? declareWait("start", "apps serve", true, formation) : healthy;
    this.registerOutputs();
  }
}
