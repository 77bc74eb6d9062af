import * as pulumi from "@pulumi/pulumi";
import {
  appRole,
  groupLabel,
  jobRole,
  ownerLabel,
  releaseRole,
  roleLabel,
  type Labelled,
  type Owner,
  owns,
} from "../../lib/naming/labels.ts";
import type { Inventory } from "../../lib/docker/found.ts";
import { readInventories } from "../../lib/docker/inventory.ts";
import type { NamedEngine } from "../../lib/docker/scope.ts";
import { remove, describe, select } from "../../lib/cluster/observe/leftovers.ts";
import type { Settings } from "../../lib/settings/types.ts";
import type { SwarmObject } from "../../lib/docker/swarm.ts";
import { objectsInSwarm } from "../../lib/cluster/swarm/inventory.ts";
import { isReadOnlyRun } from "./runMode.ts";

type Found = Labelled & Partial<Pick<SwarmObject, "kind" | "created"> & { readonly state: string }>;

/**
 * Reads what the engines have, and removes what an interrupted `up` of this state has made but not recorded: Pulumi
 * would make it again, and fail. That is safe here, since an `up` holds the backend's lock while it runs the program.
 * Volumes are used again, except for the lease, whose labels may be outdated; so is what the services of a Swarm use,
 * which a refresh may have lost.
 *
 * @param isDestroy whether the stack is being destroyed. Otherwise the old containers of apps go on, also those that
 *   the state does not list because they are to be deleted: new ones take over from them first.
 */
export async function ownInventory(
  owner: Owner,
  settings: Pick<Settings, "engines" | "swarm">,
  former: readonly NamedEngine[] = [],
  isDestroy = false,
): Promise<Inventory> {
  const engines = [...settings.engines, ...former];
  const [inventory, swarm] = await Promise.all([
    readInventories(engines, owner),
    settings.swarm === "services" ? objectsInSwarm({ ...owner.labels }, ["service"]) : [],
  ]);
  const recorded = swarm.filter(({ id }) => owner.recorded.has(id));
  /** Whether it is an app's service that came after the state's: that of a former version came before. */
  const isUnfinished = ({ kind, labels, created = 0 }: Found) =>
    kind === "service" &&
    recorded.some((one) => one.labels[groupLabel] === labels[groupLabel] && one.created < created);
  // A release starts them only when the state has all of them. The clock removes those of jobs.
  const goesOn = (found: Found) =>
    !isDestroy &&
    [appRole, jobRole, releaseRole].includes(found.labels[roleLabel] ?? "") &&
    found.state !== "created" &&
    !isUnfinished(found);
  const left = select(
    {
      containers: inventory.containers,
      networks: swarm.length > 0 ? [] : inventory.networks,
      volumes: inventory.volumes.filter(({ labels }) => labels[ownerLabel] !== undefined),
      images: [],
      swarm,
      engines,
    },
    (found) => owns(owner, found) && !owner.recorded.has(found.id) && !goesOn(found),
  );
  const lines = describe(left);
  if (lines.length === 0) return inventory;
  const isPreview = isDestroy ? pulumi.runtime.isDryRun() : isReadOnlyRun();
  void pulumi.log.info(
    `An earlier \`up\` failed or was interrupted, and the state does not have all that it made. ` +
      `${isPreview ? "The next `up` removes" : "Removing"} ${lines.join("; ")}.`,
  );
  if (!isPreview) await remove(owner.labels, left);
  const { containers, networks, volumes } = inventory;
  return {
    ...inventory,
    containers: containers.filter((one) => !left.containers.includes(one)),
    networks: networks.filter((one) => !left.networks.includes(one)),
    volumes: volumes.filter((one) => !left.volumes.includes(one)),
  };
}
