import * as pulumi from "@pulumi/pulumi";
import { select, stateResources } from "../../../lib/cluster/state/resources.ts";
import { nameLengthErrors, type SwarmObject } from "../../../lib/cluster/swarm/nameLimits.ts";
import { readResources } from "../../runtime/identity.ts";
import { refuse } from "./preflight.ts";
import { isRefreshOrDestroy } from "../../runtime/runMode.ts";

/**
 * Refuses names that are too long for Swarm. It needs no engine, so a preview without one also reports them.
 *
 * @throws pulumi.RunError
 */
export async function checkSwarmNames(objects: readonly SwarmObject[]): Promise<void> {
  const context = {
    autonaming: pulumi.runtime.allConfig()["pulumi:autonaming"],
    project: pulumi.getProject(),
    stack: pulumi.getStack(),
  };
  if (isRefreshOrDestroy() || nameLengthErrors(objects, context).length === 0) return;
  // An existing resource keeps its name when the naming pattern changes.
  const existing = stateResources(await readResources());
  const isNew = ({ type, resource }: SwarmObject) =>
    !select(existing, { type }).some(({ name }) => name === resource);
  refuse(nameLengthErrors(objects.filter(isNew), context));
}
