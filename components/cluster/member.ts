import * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import {
  containerArgs,
  containerLabels,
  settledInputs,
  withMounts,
} from "../../lib/cluster/containers/args.ts";
import { describeContainer } from "../../lib/cluster/containers/description.ts";
import { recordedPortsOf, settledPorts } from "../../lib/cluster/containers/ports.ts";
import { secretFilesOf } from "../../lib/cluster/containers/userContainer.ts";
import { type PlannedMember, specOf } from "../../lib/cluster/plan/agents.ts";
import { engineNamed } from "../../lib/docker/engine.ts";
import { agentRoles } from "../../lib/naming/labels.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { promised } from "../runtime/pulumiInternals.ts";
import type { ClusterBase, MemberContainer } from "./clusterBase.ts";
import { fromImageMounts } from "./dataVolumes.ts";
import { refuseFurtherChildren } from "./resourceOptions.ts";
import { encryptedOutputs, envArgs, uploadArgs } from "./userContainer.ts";

export interface MemberOptions {
  readonly parent: pulumi.Resource;
  /** Default: the member needs only the base. */
  readonly dependsOn?: readonly pulumi.Input<pulumi.Resource>[];
  /** The command whose deletion makes this member leave. Default: Pulumi stops the container itself. */
  readonly leave?: pulumi.Resource | undefined;
}

/** Declares the container of a member, which Pulumi creates or replaces when the rollout allows it. */
export function declareMember(
  base: ClusterBase,
  member: PlannedMember,
  opts: MemberOptions,
): MemberContainer {
  const { change, generations, settings } = base.plan;
  const { id, name, group, container } = member;
  const { workload } = container;
  const engine = engineNamed(base.engines, member.engine);
  const description = describeContainer(container);
  const role = agentRoles.find((agentRole) => agentRole === group) ?? "joiner";
  // A new generation recreates the container.
  const marks = { role, group, generation: generations.ofContainer(name), engine: engine.name };
  const labels = containerLabels(base.labels, description, marks);
  const args = containerArgs(name, description, labels, engine.network.networkName);
  const uploads = workload
    ? uploadArgs(secretFilesOf(workload, settings.secrets), workload.uploads)
    : [];
  const imageMounts = base.imageMounts.get(name) ?? [];
  const isReplaced = generations.isReplaced(name, specOf(container));

  const slot = change.addMember(member);
  const resource = new docker.Container(
    id,
    {
      ...args,
      ...envArgs(description, workload),
      ...(uploads.length > 0 && { uploads }),
      volumes: fromImageMounts(imageMounts, (mounts) => withMounts(args.volumes, mounts)),
      // Pulumi sees a resource once all of its inputs have resolved. This one is only a gate: it resolves to undefined
      // when the rollout lets the member change.
      waitTimeout: slot.ready.then(() => undefined),
    },
    {
      ...orderOf(base, member, opts),
      provider: engine.link.providers.docker,
      // The replacement has the same name and address.
      deleteBeforeReplace: true,
      ignoreChanges: [
        // The provider takes the engine's order of the ports for a change.
        ...settledPorts(args.ports, isReplaced ? [] : recordedPortsOf(generations, name)),
        ...(isReplaced ? [] : settledInputs(description.options)),
      ],
      ...encryptedOutputs({ uploads: uploads.length > 0 }),
      ...deleteTimeoutFor(description.stopGrace),
    },
  );
  const recordedId = generations.recorded.containerIds.get(name);
  // Tells the rollout when Pulumi is done, and whether the container is new.
  slot.report(knownValue(resource.id).then((currentId) => currentId !== recordedId));
  refuseFurtherChildren(resource);
  return { resource, engine, group, hasWorkload: workload !== undefined };
}

/**
 * The options that order a member's resource. With `deletedWith`, Pulumi does not delete the container itself, but a command
 * that makes it leave. In a destroy that is one command for all members. A workload with `after` is deleted earlier, before
 * the groups listed there.
 */
export function orderOf(
  { plan, engines }: ClusterBase,
  { engine, container }: PlannedMember,
  { parent, dependsOn = [], leave }: MemberOptions,
): pulumi.CustomResourceOptions {
  const deletedWith = leave ?? engineNamed(engines, engine).leaveAll;
  const { after = [] } = container.workload ?? {};
  if (after.length === 0) return { parent, dependsOn: [...dependsOn], deletedWith };
  const upstream = promised(plan.groupContainers.on({ name: engine }, after));
  return {
    parent,
    dependsOn: [...dependsOn, deletedWith, upstream],
    ...(leave && { deletedWith }),
  };
}

/** Seconds after which the provider by default gives up on deleting a container, even one that is still stopping. */
const providerDeleteTimeout = 1200;

function deleteTimeoutFor(stopGrace: number): pulumi.CustomResourceOptions {
  if (stopGrace < providerDeleteTimeout / 2) return {};
  return { customTimeouts: { delete: `${stopGrace + providerDeleteTimeout}s` } };
}
