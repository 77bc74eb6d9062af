import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import {
  describeTask,
  groupFile,
  taskFile,
  taskKeyringPath,
  type TaskSettings,
} from "../../lib/cluster/swarm/description.ts";
import type { DeclaredService } from "../../lib/cluster/swarm/members.ts";
import type { PlannedService } from "../../lib/cluster/swarm/plan.ts";
import { labelList, specLabel } from "../../lib/naming/labels.ts";
import { eventsFile, groupConfig } from "../../lib/serf/config.ts";
import { declareConfig, type SecretFile } from "./files.ts";

export interface AgentServiceArgs {
  /** The group, its size and its agents' configuration. */
  readonly service: PlannedService;
  /** What the tasks of all services have in common. */
  readonly tasks: TaskSettings;
  /** The image, by its digest. */
  readonly image: pulumi.Input<string>;
  /** The ID of the cluster's network. */
  readonly network: pulumi.Input<string>;
  /** The secrets that the tasks mount. */
  readonly secrets: readonly SecretFile[];
  /** The login to the registry. Default: the provider's. */
  readonly auth?: docker.types.input.ServiceAuth | undefined;
}

/** A service whose tasks are members of the cluster: the seed, the hosts' agents or a group of joiners. */
export class AgentService extends pulumi.ComponentResource {
  readonly declared: pulumi.Output<DeclaredService>;
  /** Changes whenever Swarm has to start or replace tasks. */
  readonly revision: pulumi.Output<string>;

  constructor(resource: string, args: AgentServiceArgs, opts?: pulumi.ComponentResourceOptions) {
    const { tasks, image, network, secrets, auth } = args;
    const { extension, ...service } = args.service;
    const { conduct, group, name, replicas } = service;
    const { labels } = tasks;
    super(
      "serf:swarm:AgentService",
      resource,
      { service: { ...service, ...extension?.inputs } },
      opts,
    );

    const declare = (config: string, content: string) =>
      declareConfig(config, Buffer.from(content).toString("base64"), labels, this);
    const configuration = groupConfig(conduct, undefined, { keyringPath: taskKeyringPath });
    const configs = [{ ...declare(resource, configuration), ...groupFile(service) }];
    if (conduct.events) {
      const [file, content] = eventsFile({ ...conduct, group });
      configs.push({ ...declare(`${resource}-events`, content), ...taskFile(file) });
    }
    for (const { id, file, content } of extension?.configs ?? []) {
      configs.push({ ...declare(`${resource}-${id}`, content), ...taskFile(file) });
    }
    const task = describeTask(args.service, tasks);
    const spec = pulumi
      .all([
        image,
        ...configs.map(({ configId }) => configId),
        ...secrets.map(({ secretId }) => secretId),
      ])
      .apply((read) => hashOf({ read, task }));
    const { path: target, mode, bytes: sizeBytes } = task.folder;
    const tmpfsOptions = { mode, sizeBytes };
    const { id } = new docker.Service(
      resource,
      {
        name,
        labels: [...labelList(labels), { label: specLabel, value: spec }],
        ...(auth && { auth }),
        mode: replicas === undefined ? { global: true } : { replicated: { replicas } },
        taskSpec: {
          containerSpec: {
            image,
            commands: task.command,
            args: task.arguments,
            env: task.environment,
            labels: labelList(task.labels),
            readOnly: task.isRootReadOnly,
            capDrops: task.droppedCapabilities,
            stopGracePeriod: task.stopGrace,
            healthcheck: task.healthcheck,
            mounts: [{ type: "tmpfs", target, readOnly: false, source: "", tmpfsOptions }],
            configs,
            secrets: [...secrets],
          },
          resources: { limits: { memoryBytes: task.memoryBytes, nanoCpus: task.nanoCpus } },
          restartPolicy: { condition: "any", delay: "1s", window: "0s" },
          networksAdvanceds: [{ id: network }],
          logDriver: task.logDriver,
          placement: { constraints: task.constraints },
        },
        updateConfig: task.update,
        rollbackConfig: task.rollback,
        // Names resolve to the tasks' own addresses, which is what agents join.
        endpointSpec: {
          mode: "dnsrr",
          ...(extension && {
            ports: extension.ports.map(({ protocol, internal, port }) => ({
              protocol,
              targetPort: internal,
              publishedPort: port,
              publishMode: "host",
            })),
          }),
        },
      },
      {
        parent: this,
        // Swarm adds the image's platforms, and `docker service update --force` increments `forceUpdate`.
        ignoreChanges: ["taskSpec.placement.platforms", "taskSpec.forceUpdate"],
      },
    );
    this.declared = spec.apply((spec) => ({
      name,
      group,
      replicas,
      tags: conduct.tags,
      spec,
      ...(conduct.events && { hasEvents: true }),
    }));
    this.revision = pulumi.jsonStringify([id, spec, replicas ?? "global"]);
  }
}
