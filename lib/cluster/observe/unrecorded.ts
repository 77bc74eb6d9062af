/** Finds what an interrupted `up` has created but not recorded. Pulumi would create it again, and fail. */
import type { Engines } from "../../docker/engine.ts";
import type { Inventory } from "../../docker/found.ts";
import type { SwarmObject } from "../../docker/swarm.ts";
import {
  groupLabel,
  isAppRole,
  type Labelled,
  type Owner,
  ownerLabel,
  owns,
  roleLabel,
} from "../../naming/labels.ts";
import { commandType, serviceType } from "../../naming/resourceTypes.ts";
import { select, type StateResource } from "../state/resources.ts";
import { type DockerObjects, selectObjects } from "./leftovers.ts";

export interface StackObjects {
  /** The engines that were read. */
  readonly engines: Engines;
  readonly inventory: Inventory;
  readonly services: readonly SwarmObject[];
}

type Found = Labelled & Partial<Pick<SwarmObject, "kind" | "created"> & { readonly state: string }>;

/**
 * Volumes are left out because they are reused, except for the ownership record, whose labels may be outdated. The
 * network of Swarm services, which a refresh may have dropped from the state, is reused too.
 *
 * @param isDestroy if false, workloads that have been started are spared, including those that the state no longer
 *   lists because they are pending deletion: their successors must take over first.
 * @param resources those of the state.
 */
export function findUnrecorded(
  owner: Owner,
  { engines, inventory, services }: StackObjects,
  isDestroy: boolean,
  resources: readonly StateResource[],
): DockerObjects {
  const { containers, networks, volumes } = inventory;
  const recordedServices = services.filter(({ id }) => owner.recorded.has(id));
  const groups = groupsWithService(resources);
  const isNewerThanRecorded = ({ kind, labels, created = 0 }: Found) =>
    kind === "service" &&
    (!groups.includes(labels[groupLabel]) ||
      recordedServices.some(
        (service) => service.labels[groupLabel] === labels[groupLabel] && service.created < created,
      ));
  // An app is started only after the state has recorded it.
  const isSpared = (found: Found) =>
    !isDestroy &&
    isAppRole(found.labels[roleLabel]) &&
    found.state !== "created" &&
    !isNewerThanRecorded(found);
  return selectObjects(
    {
      containers,
      networks: services.length > 0 ? [] : networks,
      volumes: volumes.filter(({ labels }) => labels[ownerLabel] !== undefined),
      images: [],
      swarm: services,
      engines,
    },
    (found) => owns(owner, found) && !owner.recorded.has(found.id) && !isSpared(found),
  );
}

/** A refresh may drop an app's service from the state, but not the commands that have waited for it. */
function groupsWithService(resources: readonly StateResource[]): (string | undefined)[] {
  const services = select(resources, { type: serviceType });
  const waits = (["serviceTrial", "serviceStart"] as const).flatMap((role) =>
    select(resources, { type: commandType, role }),
  );
  return [...services, ...waits].map(({ identity }) => identity?.group);
}
