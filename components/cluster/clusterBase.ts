import type * as docker from "@pulumi/docker";
import type * as pulumi from "@pulumi/pulumi";
import type { Labels } from "../../lib/naming/labels.ts";
import type { StackPlan } from "../planning/model/stackPlan.ts";
import type { ClusterSecrets } from "./clusterSecrets.ts";
import type { ImageMounts } from "./dataVolumes.ts";
import type { StackEngine, StackEngines } from "./engines.ts";
import type { Images } from "./images.ts";

/** What exists before the first member. A component with members takes it as one argument, and derives the rest. */
export interface ClusterBase {
  /** The name of the cluster's Docker network, for containers of your own. */
  readonly network: pulumi.Output<string>;
  /** The provider of the Docker engine that runs the seed, for resources of your own. */
  readonly provider: pulumi.ProviderResource;
  /** The labels of the stack's Docker objects. */
  readonly labels: Labels;
  /** The settings and the state, and from them each member's address and container. */
  readonly plan: StackPlan;
  readonly images: Images;
  readonly secrets: ClusterSecrets;
  /** The Docker engines, each with the volumes for the agents' configuration and data. */
  readonly engines: StackEngines;
  /** The volumes of the workloads, by their names on the Docker engine. */
  readonly volumes: ReadonlyMap<string, docker.Volume>;
  /** By member, the volumes for the folders of its workload's image. */
  readonly imageMounts: ReadonlyMap<string, ImageMounts>;
  /** The host agent with `join: gateway`, where the other members join it. Otherwise undefined. */
  readonly firstHost: Members | undefined;
  /** The options of a component whose members run on the first engine. */
  readonly options: pulumi.ComponentResourceOptions;
  /** The resources of the base that a destroy must not delete before its safety checks. */
  readonly resources: readonly pulumi.Resource[];
}

/** A component with members: the seed, the joiners, or the host agents. */
export interface Members extends pulumi.ComponentResource {
  readonly containers: readonly MemberContainer[];
  /** Changes whenever the host agent restarts. Only the host agent of a single-engine stack sets this. */
  readonly revision?: pulumi.Input<string>;
}

export interface MemberContainer {
  readonly resource: docker.Container;
  readonly engine: StackEngine;
  readonly group: string;
  readonly hasWorkload: boolean;
}
