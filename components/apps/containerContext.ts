import type * as pulumi from "@pulumi/pulumi";
import type { AppPlan } from "../../lib/apps/plan/app.ts";
import type { StackEngine } from "../cluster/engines.ts";

/** What the containers of an app on one engine have in common. */
export interface ContainerContext {
  readonly plan: AppPlan;
  /** The name of the app's network. */
  readonly network: pulumi.Input<string>;
  /** The image's ID. */
  readonly image: pulumi.Output<string>;
  readonly engine: StackEngine;
  /** Whether a proxy has the group's DNS name. Otherwise the instances have that name. */
  readonly hasProxy: boolean;
}
