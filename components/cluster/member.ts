import * as docker from "@pulumi/docker";
import * as pulumi from "@pulumi/pulumi";
import type { MemberPreparationInput } from "../../lib/cluster/containers/preparation.ts";
import { agentRoles, type Labels } from "../../lib/naming/labels.ts";
import { containerArgs, containerLabels, withMounts } from "../../lib/cluster/containers/args.ts";
import {
  type AgentContainer,
  describeContainer,
} from "../../lib/cluster/containers/description.ts";
import { type PortArgs, settledPorts } from "../../lib/cluster/containers/ports.ts";
import { firstGeneration } from "../../lib/cluster/observe/generations.ts";
import type { Handover } from "../../lib/cluster/rollout/graph.ts";
import type { Slot } from "../rollout/change.ts";
import { knownValue } from "../runtime/outputValues.ts";
import { fromImageMounts, type ImageMounts } from "./dataVolumes.ts";
import type { StackEngine } from "./engines.ts";
import { encryptedOutputs, envArgs, uploadArgs } from "./userContainer.ts";

/** One member that runs in a container. */
export interface MemberArgs extends MemberLifecycle {
  /** The name of the container's resource in the Pulumi stack, for example `joiner-2`. */
  readonly id: string;
  /** The member's name, address, group, image and limits. */
  readonly container: AgentContainer;
  /** The Docker engine that runs the container. */
  readonly engine: StackEngine;
  /** The stack's labels. */
  readonly labels: Labels;
}

/** How a member is created, replaced and removed. */
export interface MemberLifecycle {
  /** A new generation recreates the container; see `lib/cluster/observe/generations.ts`. Default: the first. */
  readonly generation?: string;
  /** The container's ID in the state. Default: the state has no container for this member. */
  readonly recordedId?: string | undefined;
  /** The container's ports in the state, if it keeps running. Default: none. */
  readonly recordedPorts?: readonly PortArgs[];
  /** The values of a workload's secrets, by their paths in the container. Default: none. */
  readonly secretFiles?: ReadonlyMap<string, string> | undefined;
  /** The member's place in the change. Default: it is created or replaced at once. */
  readonly slot?: Slot | undefined;
  /** For a joiner: the containers that a destroy stops after it. Default: none. */
  readonly upstream?: Promise<pulumi.Resource[]> | undefined;
  /** For the seed: whether a rolling change replaces it after the joiners. Default: false. */
  readonly isReplacedLast?: boolean;
  /** For a joiner: the input of a command that runs right before its container is created. Default: none runs. */
  readonly preparation?: MemberPreparationInput | pulumi.Output<MemberPreparationInput> | undefined;
  /** For a joiner: what runs in it before it leaves for good. Default: nothing does. */
  readonly handover?: Handover | undefined;
  /** The volumes for the folders of its workload's image. Default: none. */
  readonly imageMounts?: ImageMounts;
  /** The volumes of its workload, which that command waits for. Default: none. */
  readonly volumes?: readonly pulumi.Resource[];
}

export interface MemberContainer {
  readonly resource: docker.Container;
  readonly engine: StackEngine;
  readonly group: string;
  readonly hasWorkload: boolean;
}

/** A component with members: the seed, the joiners, or the hosts' agents. */
export interface Members extends pulumi.ComponentResource {
  readonly containers: readonly MemberContainer[];
  /** Changes whenever the host agent restarts. Only the host agent of a single-engine stack sets this. */
  readonly revision?: pulumi.Input<string>;
}

export function declareMember(
  {
    id,
    container,
    engine,
    labels,
    generation = firstGeneration,
    recordedId,
    recordedPorts,
    secretFiles = new Map(),
    slot,
    imageMounts = [],
  }: MemberArgs,
  opts: pulumi.CustomResourceOptions,
): MemberContainer {
  const { name, group } = container;
  const description = describeContainer(container);
  const role = agentRoles.find((agentRole) => agentRole === group) ?? "joiner";
  const marks = { role, group, generation, engine: engine.name };
  const allLabels = containerLabels(labels, description, marks);
  const uploads = uploadArgs(secretFiles, container.workload?.uploads);
  const args = {
    ...containerArgs(name, description, allLabels, engine.network.networkName),
    ...envArgs(description, container.workload),
    ...(uploads.length > 0 && { uploads }),
  };
  const volumes = fromImageMounts(imageMounts, (mounts) => withMounts(args.volumes, mounts));
  const resource = new docker.Container(
    id,
    // Pulumi sees the container once all inputs have resolved. This one stays unset, so a user's transformation can read the others.
    { ...args, volumes, waitTimeout: slot?.ready.then(() => undefined) },
    {
      provider: engine.link.providers.docker,
      ...(!container.workload?.after.length && { deletedWith: engine.gracefulLeave }),
      ignoreChanges: settledPorts(args.ports, recordedPorts),
      ...encryptedOutputs({ uploads: uploads.length > 0 }),
      ...deleteTimeoutFor(description.stopGrace),
      ...opts,
      deleteBeforeReplace: true,
    },
  );
  slot?.report(knownValue(resource.id).then((currentId) => currentId !== recordedId));
  return { resource, engine, group, hasWorkload: container.workload !== undefined };
}

/** Seconds after which the provider by default gives up on deleting a container, even one that is still stopping. */
const providerDeleteTimeout = 1200;

function deleteTimeoutFor(stopGrace: number): pulumi.CustomResourceOptions {
  if (stopGrace < providerDeleteTimeout / 2) return {};
  return { customTimeouts: { delete: `${stopGrace + providerDeleteTimeout}s` } };
}
