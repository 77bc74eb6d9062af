import * as pulumi from "@pulumi/pulumi";
import type { BuildContext } from "../../../lib/cluster/builds/builds.ts";
import type { StackData } from "../../../lib/cluster/data/stackData.ts";
import type { DesiredStack } from "../../../lib/cluster/desiredStack.ts";
import type { OwnershipRecord } from "../../../lib/naming/labels.ts";
import type { Change } from "../../rollout/change.ts";
import type { Cluster } from "../../runtime/cluster.ts";
import type { EngineChoice } from "../engine/engineLink.ts";
import type { GroupContainers } from "./groupContainers.ts";
import { hasBudget } from "../../../lib/settings/maxUnavailable.ts";

/** What is planned before the engines are observed. */
export interface WantedStack extends DesiredStack, EngineChoice {
  readonly cluster: Cluster;
}

/** Everything from which the program declares a cluster. */
export interface StackPlan extends WantedStack, BuildContext {
  readonly ownership: OwnershipRecord;
  readonly data: StackData;
  /** The names in the Pulumi stack of the command resources that the state has. */
  readonly recordedCommands: ReadonlySet<string>;
  /** Decides when members in containers are changed, and when apps are released. */
  readonly change: Change;
  readonly groupContainers: GroupContainers;
}

/** The options of a component on the engine that is created after other resources. */
export function optionsAfter(
  { link }: StackPlan,
  ...dependencies: readonly (pulumi.Resource | undefined)[]
): pulumi.ComponentResourceOptions {
  return { ...link, dependsOn: dependencies.filter((resource) => resource !== undefined) };
}

/** The members that other members depend on. Empty with a budget, where permits decide the order. */
export function unlessRolling<T extends pulumi.Resource>(
  { settings }: StackPlan,
  members: T | undefined,
): T[] {
  return members === undefined || hasBudget(settings.maxUnavailable) ? [] : [members];
}
