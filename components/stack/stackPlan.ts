import * as pulumi from "@pulumi/pulumi";
import type { BuildContext } from "../../lib/cluster/changes/builds.ts";
import type { StackData } from "../../lib/cluster/data/stackData.ts";
import type { DesiredStack } from "../../lib/cluster/preflight/singleEngine.ts";
import type { OwnershipRecord } from "../../lib/naming/labels.ts";
import { RollingChange } from "./rollingChange.ts";
import type { Cluster } from "./cluster.ts";
import type { EngineChoice } from "./engineLink.ts";
import type { StartOrder } from "./startOrder.ts";

/** Everything from which the program declares a cluster. */
export interface StackPlan extends DesiredStack, EngineChoice, BuildContext {
  readonly cluster: Cluster;
  readonly ownership: OwnershipRecord;
  readonly data: StackData;
  /** The names in the Pulumi stack of the command resources that the state has. */
  readonly recordedCommands: ReadonlySet<string>;
  /** Replaces members in containers a few at a time; undefined if none has to wait or has a workload. */
  readonly change: RollingChange | undefined;
  /** Holds groups back until those in their `after` have started. */
  readonly order: StartOrder;
  /** Resolves with `DeclaredLayer.imagesChecked`, for what is declared before the layer. */
  readonly layerImages: PromiseWithResolvers<unknown>;
}

/** The options of a component on the engine that is created after other resources. */
export function optionsAfter(
  { link }: StackPlan,
  ...dependencies: readonly (pulumi.Resource | undefined)[]
): pulumi.ComponentResourceOptions {
  return { ...link, dependsOn: dependencies.filter((resource) => resource !== undefined) };
}

/** The members that other members depend on. Empty in a rolling change, where rollout slots decide the order. */
export function unlessRolling<T extends pulumi.Resource>(
  { settings }: StackPlan,
  members: T | undefined,
): T[] {
  return members === undefined || settings.maxUnavailable !== undefined ? [] : [members];
}
