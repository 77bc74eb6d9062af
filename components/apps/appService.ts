import type { local } from "@pulumi/command";
import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { logging } from "../../lib/serf/config.ts";
import { keptFolders } from "../../lib/apps/dataFolders.ts";
import { readFiles } from "../../lib/apps/files.ts";
import { checkOf } from "../../lib/apps/instances.ts";
import { programBehind, readingEntry, secretsFolder } from "../../lib/apps/entrypoint.ts";
import type { ServiceTraffic } from "../../lib/apps/serviceTraffic.ts";
import {
  appLabel,
  appRole,
  groupLabel,
  labelList,
  type Labels,
  roleLabel,
  specLabel,
} from "../../lib/naming/labels.ts";
import { appServiceType } from "../../lib/naming/resourceTypes.ts";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import { secretsOf } from "../../lib/settings/apps/app.ts";
import { constraintsOf, type PlannedApp, sharedHost } from "../../lib/cluster/swarm/plan.ts";
import { declareSharedImage } from "./appImages.ts";
import type { StackPlan } from "../stack/plan.ts";
import { runProgram } from "../stack/runProgram.ts";
import { isUnitTest } from "../stack/runMode.ts";
import { declareConfig, type SwarmSecret } from "../swarm/agentService.ts";
import { loginOf } from "../swarm/registryLogin.ts";

interface AppServiceArgs {
  /** Its ID. */
  readonly network: pulumi.Input<string>;
  /** By the names of the entries of `secrets`. */
  readonly secrets: ReadonlyMap<string, SwarmSecret>;
  /** The first agents, which ask whether its instances answer. */
  readonly running: pulumi.Resource;
}

/**
 * The app of a group as a service of the Swarm, whose tasks run where Swarm puts them.
 *
 * Each change makes a new service beside the old one, which Pulumi deletes at the end. Swarm's own update would end an
 * instance before its successor answers, even if only the number changes: the provider sends the variables in random
 * order, which Swarm takes for a change.
 */
export class AppService extends pulumi.ComponentResource {
  /** Exists once its instances answer. Until then balancers keep the configuration that they have. */
  readonly answers: pulumi.Resource;
  /** Waits until the balancers of a whole cluster send it requests, and its former service none. Returns the last step. */
  readonly serve: (formation: pulumi.Resource) => local.Command;

  constructor(
    plan: StackPlan,
    planned: PlannedApp,
    { network, secrets: allSecrets, running }: AppServiceArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const { group, app, replicas } = planned;
    const { labels, settings, names } = plan;
    const name = plan.nameOf(`${group}-app`);
    super(appServiceType, name, { group }, opts);

    const image = declareSharedImage(name, plan, planned, this);
    const task = describeAppTask(planned, labels, image.ref);
    const owner = { fileUid: "0", fileGid: "0" };
    const configs = readFiles(app).map(({ content, path, isExecutable }, index) => ({
      ...declareConfig(`${name}-file-${index + 1}`, content, labels, this),
      ...owner,
      fileName: path,
      fileMode: isExecutable ? 0o555 : 0o444,
    }));
    const secrets = secretsOf(app).map((name) => ({
      ...allSecrets.get(name)!,
      ...owner,
      fileName: `${secretsFolder}/${name}`,
      fileMode: 0o444,
    }));
    const spec = pulumi
      .all([
        image.reference,
        ...secrets.map(({ secretId }) => secretId),
        ...configs.map(({ configId }) => configId),
      ])
      .apply((read) => hashOf({ read, task }));
    const resource = `${names.prefix}-${group}-app`;
    const auth = loginOf(plan, resource, app.image);
    const entry = task.secretEnvironment && readingEntry(task.secretEnvironment);
    const behindEntry = async () => {
      if (isUnitTest()) return [...task.arguments];
      const { appArguments } = plan.generations.recorded;
      const known = pulumi.runtime.isDryRun() ? appArguments.get(resource) : undefined;
      // The engine of this process has the image as well, under its own name.
      const variables = Object.entries(app.environment).map((variable) => variable.join("="));
      return [...(await programBehind(image.ref, task.arguments, variables, known))];
    };
    const warn = async () => {
      const [folder] = isUnitTest() ? [] : ((await keptFolders(image.ref)) ?? []);
      if (folder === undefined) return;
      await pulumi.log.warn(
        `groups.${group}.app: the image keeps data in ${folder}, which Swarm deletes with each container; to keep it, list the ` +
          "nodes in engines instead.",
      );
    };
    image.reference.apply(warn);
    const service = new docker.Service(
      resource,
      {
        // Without a name of its own: Pulumi makes a new one from the resource's each time.
        labels: [...labelList(task.labels), { label: specLabel, value: spec }],
        ...(auth && { auth }),
        mode: { replicated: { replicas } },
        taskSpec: {
          containerSpec: {
            image: image.reference,
            ...(entry && { commands: entry }),
            args: entry ? image.reference.apply(behindEntry) : [...task.arguments],
            env: task.environment,
            ...(task.user !== undefined && { user: task.user }),
            ...(task.init && { init: true }),
            hostname: task.hostname,
            labels: labelList(task.labels),
            stopGracePeriod: task.stopGrace,
            secrets,
            ...(configs.length > 0 && { configs }),
          },
          // The provider ends when it gets limits that are empty.
          ...(Object.keys(task.limits).length > 0 && { resources: { limits: task.limits } }),
          restartPolicy: { condition: "any", delay: "1s", window: "0s" },
          networksAdvanceds: [{ id: network, aliases: task.aliases }],
          logDriver: task.logDriver,
          placement: { constraints: task.constraints },
        },
        endpointSpec: { mode: "dnsrr" },
      },
      {
        parent: this,
        ignoreChanges: ["taskSpec.placement.platforms", "taskSpec.forceUpdate"],
        replaceOnChanges: ["*"],
      },
    );

    const check = checkOf(app);
    const hasBalancer = check !== undefined && settings.balancer !== undefined;
    /** @param isBalanced whether the balancers are asked instead of its instances. */
    const wait = (step: string, create: string, isBalanced: boolean, first: pulumi.Resource) => {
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
      }));
      const options = { parent: this, dependsOn: [service, first] };
      return runProgram(`${name}-${step}`, { create, input }, options);
    };
    const answers = hasBalancer
      ? wait("trial", "apps try", false, running)
      : wait("start", "apps serve", false, running);
    this.answers = answers;
    this.serve = (formation) =>
      hasBalancer ? wait("start", "apps serve", true, formation) : answers;
  }
}
/** Seconds that Swarm has to remove a container. */
const removalTime = 30;

/** What the settings leave open is the engine's default, as for the containers of apps on one engine. */
function describeAppTask({ group, app, on }: PlannedApp, labels: Labels, version: string) {
  const { memory, cpus } = app.limits;
  return {
    arguments: app.command,
    environment: app.environment,
    ...(Object.keys(app.secretEnvironment).length > 0 && {
      secretEnvironment: app.secretEnvironment,
    }),
    user: app.user,
    init: app.init,
    hostname: `${group}-{{.Task.Slot}}`,
    aliases: [group, sharedHost(group)],
    labels: { ...labels, [roleLabel]: appRole, [groupLabel]: group, [appLabel]: version },
    // When the provider deletes a service, it fails if a container is still there then. Swarm removes one some seconds after
    // its end. An app has no requests any more by that time.
    stopGrace: `${app.stopTimeout + removalTime}s`,
    limits: {
      ...(memory !== undefined && { memoryBytes: memory * 2 ** 20 }),
      ...(cpus !== undefined && { nanoCpus: Math.round(cpus * 1e9) }),
    },
    logDriver: { name: logging.driver, options: logging.options },
    constraints: constraintsOf({ on }),
  };
}
