/** Says what each resource of a state is, and finds resources by that. Decision 30 in docs/contributing/decisions.md explains it. */
import { identityParser } from "../../migrations/resourceNames.ts";
import type { Identities, ResourceIdentity, Role } from "../../naming/identity.ts";
import {
  type Outputs,
  type RecordedResource,
  resourceRecordType,
} from "../../naming/resourceTypes.ts";
import { partsOf } from "../../naming/urn.ts";
import { decodeSecret } from "./secrets.ts";

/** A resource of a state, or a step of a preview. */
type Identifiable = Pick<RecordedResource, "urn" | "outputs"> &
  Partial<Pick<RecordedResource, "type">> &
  Partial<Identified>;

interface Identified {
  /** Undefined for a user's resource. */
  readonly identity: ResourceIdentity | undefined;
}

export interface StateResource extends RecordedResource, Identified {
  /** The name of the resource in Pulumi, with the prefix of its cluster. */
  readonly name: string;
  /** With their secrets decoded. */
  readonly outputs: Outputs;
}

/** Adds the identities that the state records. Resources that have one keep it. */
export function withIdentities<T extends Identifiable>(all: readonly T[]): (T & Identified)[] {
  const records = all.filter(({ type }) => type === resourceRecordType);
  const recorded = new Map(
    records.flatMap(({ outputs }) => Object.entries((outputs?.["identities"] ?? {}) as Identities)),
  );
  const parse = identityParser(all);
  return all.map((resource) => ({
    ...resource,
    identity: resource.identity ?? recorded.get(resource.urn) ?? parse(resource),
  }));
}

/** The identity of a step in a preview; undefined for a user's resource. */
export function identityOf(step: Identifiable): ResourceIdentity | undefined {
  return step.identity ?? withIdentities([step])[0]!.identity;
}

/** The resources of one cluster in a stack that has others too. */
export function resourcesOfCluster<T extends Identifiable>(
  all: readonly T[],
  cluster: string,
): T[] {
  return withIdentities(all).filter(({ identity }) => identity?.cluster === cluster);
}

export function stateResources(all: readonly RecordedResource[]): StateResource[] {
  // Pulumi hides resources that are pending deletion from a program.
  const current = all.filter((resource) => !resource.delete).map(withDecodedOutputs);
  return withIdentities(current).map((resource) => ({
    ...resource,
    name: partsOf(resource.urn).name,
  }));
}

function withDecodedOutputs(resource: RecordedResource) {
  const entries = Object.entries(resource.outputs ?? {}).map(([key, value]) => [
    key,
    decodeSecret(value),
  ]);
  // The provider does not read every property of an imported resource; the state has null for the rest.
  const knownEntries = entries.filter(([, value]) => value !== null);
  return { ...resource, outputs: Object.fromEntries(knownEntries) as Outputs };
}

/** What a resource must have. What is left out or undefined does not matter. */
export interface Query extends Partial<Omit<ResourceIdentity, "cluster" | "role">> {
  readonly type: string;
  readonly role?: Role | undefined;
}

export function select(resources: readonly StateResource[], query: Query): StateResource[] {
  const parts = ["role", "group", "engine"] as const;
  return resources.filter(
    ({ type, identity }) =>
      type === query.type &&
      parts.every((part) => query[part] === undefined || query[part] === identity?.[part]),
  );
}
