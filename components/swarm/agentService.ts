import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import { basename } from "node:path";
import { groupConfig, keyringPath, rpcConfig, tokenPath } from "../../lib/serf/config.ts";
import { keyringFile } from "../../lib/serf/keyring.ts";
import { balancerConfigFile } from "../../lib/apps/balancer/config.ts";
import { labelList, specLabel, type Labels } from "../../lib/naming/labels.ts";
import { hashOf } from "../../lib/cluster/containers/description.ts";
import {
  describeTask,
  groupFile,
  taskFile,
  taskKeyringPath,
  rpcConfigFile,
} from "../../lib/cluster/swarm/description.ts";
import type { DeclaredService } from "../../lib/cluster/swarm/members.ts";
import type { PlannedService } from "../../lib/cluster/swarm/plan.ts";
import type { ClusterSecrets } from "../cluster/clusterSecrets.ts";
import type { StackPlan } from "../stack/plan.ts";
import { loginOf } from "./registryLogin.ts";

interface AgentServiceArgs {
  /** By its digest. */
  readonly image: pulumi.Input<string>;
  /** Its ID. */
  readonly network: pulumi.Input<string>;
  readonly secrets: readonly SecretFile[];
}

/** A service whose tasks are members of the cluster: the seed, the hosts' agents or a group of joiners. */
export class AgentService extends pulumi.ComponentResource {
  readonly declared: pulumi.Output<DeclaredService>;
  /** Changes whenever Swarm has to start or replace tasks. */
  readonly incarnation: pulumi.Output<string>;

  constructor(
    plan: StackPlan,
    service: PlannedService,
    { image, network, secrets }: AgentServiceArgs,
    opts: pulumi.ComponentResourceOptions,
  ) {
    const { nameOf, labels, settings } = plan;
    const { balancing, conduct, group, name, replicas } = service;
    const resource = nameOf(group);
    super("serf:swarm:AgentService", resource, { service }, opts);

    const declare = (config: string, content: string) =>
      declareConfig(config, Buffer.from(content).toString("base64"), labels, this);
    const configuration = groupConfig(conduct, undefined, { keyringPath: taskKeyringPath });
    const configs = [{ ...declare(resource, configuration), ...groupFile(service) }];
    if (balancing) {
      const config = declare(`${resource}-haproxy`, balancing.config);
      configs.push({ ...config, ...taskFile(balancerConfigFile) });
    }
    const task = describeTask(service, { ...settings, labels, subnet: settings.subnet.cidr });
    const spec = pulumi
      .all([
        image,
        ...configs.map(({ configId }) => configId),
        ...secrets.map(({ secretId }) => secretId),
      ])
      .apply((read) => hashOf({ read, task }));
    const { path: target, mode, bytes: sizeBytes } = task.folder;
    const tmpfsOptions = { mode, sizeBytes };
    const auth = loginOf(plan, group);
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
          ...(balancing && {
            ports: balancing.ports.map(({ protocol, internal, port }) => ({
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
        // Swarm adds the platforms of the image, and `docker service update --force` counts.
        ignoreChanges: ["taskSpec.placement.platforms", "taskSpec.forceUpdate"],
      },
    );
    this.declared = spec.apply((spec) => ({ name, group, replicas, tags: conduct.tags, spec }));
    this.incarnation = pulumi.jsonStringify([id, spec, replicas ?? "global"]);
  }
}

/** The gossip key and the RPC token as secrets of the Swarm, which only the agents' tasks can read. */
export function declareAgentSecrets(
  { nameOf, labels }: StackPlan,
  { gossipKey, rpcToken }: ClusterSecrets,
  opts: pulumi.ComponentResourceOptions,
) {
  const name = nameOf("swarm-secrets");
  const resource = new pulumi.ComponentResource("serf:swarm:Secrets", name, {}, opts);
  const file = (what: string, path: string, content: pulumi.Output<string>): SecretFile => ({
    ...declareSecret(`${name}-${what}`, content, labels, resource),
    ...taskFile(basename(path)),
  });
  const keyring = gossipKey.apply((key) => keyringFile([key]));
  const files = [
    file("keyring", keyringPath, keyring),
    file("rpc-config", rpcConfigFile, rpcToken.apply(rpcConfig)),
    file("rpc-token", tokenPath, rpcToken),
  ];
  return { resource, files };
}

// Nothing of what Swarm makes the files of containers from has a name of its own, so that the new one is created before
// the services give up the old one.

export type SecretFile = docker.types.input.ServiceTaskSpecContainerSpecSecret;

export type SwarmSecret = Pick<SecretFile, "secretId" | "secretName">;

export function declareSecret(
  name: string,
  text: pulumi.Input<string>,
  labels: Labels,
  parent: pulumi.Resource,
): SwarmSecret {
  const data = pulumi.output(text).apply((known) => Buffer.from(known).toString("base64"));
  const args = { data: pulumi.secret(data), labels: labelList(labels) };
  const secret = new docker.Secret(name, args, { parent });
  return { secretId: secret.id, secretName: secret.name };
}

/** @param data in base64. */
export function declareConfig(
  name: string,
  data: string,
  labels: Labels,
  parent: pulumi.Resource,
): Pick<docker.types.input.ServiceTaskSpecContainerSpecConfig, "configId" | "configName"> {
  const args = { data, labels: labelList(labels) };
  const config = new docker.ServiceConfig(name, args, { parent });
  return { configId: config.id, configName: config.name };
}
