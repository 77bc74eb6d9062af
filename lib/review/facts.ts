/**
 * What a review needs to know, and no resource shows. `npm run preview` names a file in a variable, and the program
 * appends a line of JSON to it for each fact.
 */
import { appendFileSync } from "node:fs";
import type { Edit } from "../cluster/containers/edits.ts";
import type { MemberDifference } from "../cluster/observe/differences.ts";
import type { Graph } from "../cluster/rollout/graph.ts";
import type { EngineHost } from "../docker/host.ts";
import type { Identities } from "../naming/identity.ts";
import type { SettingChange } from "./settings.ts";

export const factsVariable = "SERF_REVIEW_FACTS";

interface Facts {
  /** What the resources of a cluster are. A preview does not show the outputs that record this. */
  readonly identities: { readonly identities: Identities };
  /** A running member that has drifted, and is recreated for that. */
  readonly recreated: { readonly member: string; readonly reasons: readonly Edit[] };
  /** What a running member lacks although no setting has changed. */
  readonly difference: MemberDifference;
  /** The files in the configuration volume that are not as the last `up` has written them. */
  readonly driftedFiles: { readonly names: readonly string[] };
  /** An instance, such as `web-1`, whose container is in the state but was not released. */
  readonly unreleased: {
    readonly instance: string;
    /** The ID of its container in the last successful release. Default: it had none. */
    readonly released?: string | undefined;
  };
  /** A group that has given up a deleted volume, and gets an empty one. */
  readonly emptied: { readonly group: string };
  /** A group whose app's instance stops before its replacement starts, whatever its labels say. */
  readonly stopsFirst: { readonly group: string };
  /** What the rollout of an `up` would get. */
  readonly rollout: { readonly graph: Graph };
  /** The balancer answers every request with its maintenance page. */
  readonly maintenance: object;
  /** A sentence that the review shows as it is. */
  readonly note: { readonly note: string };
  /** Of a deployed stack: the settings that have changed. Default: the state has no record of them. */
  readonly settings: { readonly changes?: readonly SettingChange[] | undefined };
  /** In an offline preview: a Docker engine has another address than the state records. */
  readonly engineAddress: SettingChange;
  /** The (first) Docker engine of a cluster in another program. A preview does not list the provider that has it. */
  readonly engine: { readonly cluster: string; readonly address: EngineHost };
  /** Gossip is encrypted where it was not, or the reverse. A new stack counts as encrypted. */
  readonly encryption: { readonly isOn: boolean; readonly isDeployed: boolean };
}

export type Fact = { [Kind in keyof Facts]: { readonly kind: Kind } & Facts[Kind] }[keyof Facts];

export function isReviewed(): boolean {
  return Boolean(process.env[factsVariable]);
}

/** The facts about each cluster of this program, by its recorded state. */
const factsByState = new WeakMap<object, readonly Fact[]>();

export function recordedFacts(recorded: object): readonly Fact[] {
  return factsByState.get(recorded) ?? [];
}

export function recordFact(recorded: object, fact: Fact): void {
  factsByState.set(recorded, [...recordedFacts(recorded), fact]);
  const file = process.env[factsVariable];
  if (file) appendFileSync(file, `${JSON.stringify(fact)}\n`);
}

export function parseFacts(text: string): Fact[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Fact);
}

export function factsOf<Kind extends Fact["kind"]>(
  { facts = [] }: { readonly facts?: readonly Fact[] },
  kind: Kind,
): Extract<Fact, { kind: Kind }>[] {
  return facts.filter((fact): fact is Extract<Fact, { kind: Kind }> => fact.kind === kind);
}

/** Empty also if they are not known. */
export function changedSettings(preview: {
  readonly facts?: readonly Fact[];
}): readonly SettingChange[] {
  return factsOf(preview, "settings")[0]?.changes ?? [];
}
