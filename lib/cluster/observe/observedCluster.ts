import { basename } from "node:path";
import { onOneLine } from "../../output/printable.ts";
import { keyringPath, tokenPath } from "../../serf/config.ts";
import { keyringFile } from "../../serf/keyring.ts";
import type { Member } from "../../serf/members.ts";
import type { Edit } from "../containers/edits.ts";
import type { Inventory } from "../../docker/found.ts";
import type { OwnMember } from "../membership/own.ts";
import type { Secrets } from "../configuration/configurations.ts";
import { changedFiles } from "../configuration/files.ts";
import type { DeclaredState } from "../state/declared.ts";
import type { MemberDifference } from "./differences.ts";

/** The observed state of a cluster: its Docker objects, and what its agents report. */
export interface ObservedCluster {
  readonly inventory: Inventory;
  /** The drift of running containers, by name. Default: none. */
  readonly drifted?: ReadonlyMap<string, readonly Edit[]>;
  /** The stack's members as the first agent that answers sees them. Default: none answers. */
  readonly members?: readonly OwnMember[] | undefined;
  /** The running members, if none of their agents answers. Their state is then unknown. Default: one answers, or none runs. */
  readonly unanswered?: readonly string[];
  /** The members with which the stack shares its cluster. Default: it is not advertised. */
  readonly others?: readonly Member[];
  /** The keys of this agent, the encrypting one first. Default: none is known. */
  readonly keys?: readonly string[];
  /** The files in the configuration volume. Default: no container has the volume. */
  readonly files?: ReadonlyMap<string, string> | undefined;
  /** The Docker engine with that copy of the volume. Default: the stack has only one. */
  readonly filesOn?: string | undefined;
  /** What the members lack although no setting has changed, so that Pulumi sees no diff. Default: nothing. */
  readonly differences?: readonly MemberDifference[];
  /** The names of the members that have reported all that the settings declare. Default: none. */
  readonly asDeclared?: readonly string[];
  /** The host agent, with the generation recorded at its start. Default: no host agent process is running. */
  readonly host?:
    | { readonly name: string; readonly generation: string; readonly drift: readonly Edit[] }
    | undefined;
  /**
   * The generation of the claim on the kernel's neighbour table. Default: there is no claim, or the table is too small.
   */
  readonly table?: string | undefined;
  /** Whether the members of a Swarm's services see each other. Default: the members are not services, or are new. */
  readonly hasFormed?: boolean | undefined;
}

/** The ways in which an agent, as opposed to its container, can drift. */
export const agentDrift = {
  silent: { what: "agent", expected: "answering", found: "not answering" },
  otherKey: { what: "gossip key", expected: "the cluster's", found: "another" },
  otherFolder: { what: "folder", expected: "this clone's", found: "another" },
  otherSettings: { what: "configuration", expected: "that of the last `up`", found: "another" },
  extraAgent: { what: "number of agents", expected: "one", found: "more than one" },
} as const satisfies Readonly<Record<string, Edit>>;

/** The differences as the rest of a sentence. */
export function describeEdits(edits: readonly Edit[]): string {
  return edits
    .map(({ what, expected, found }) => onOneLine(`${what} is ${found} instead of ${expected}`))
    .join("; ");
}

/**
 * The files, apart from the keys, that are not as the commands in the state have written them. All Docker engines get the
 * same files, so a copy has to match the commands of each.
 */
export function driftedFiles(
  { storages, hasEarlierImage }: Pick<DeclaredState, "storages" | "hasEarlierImage">,
  files: ObservedCluster["files"],
): string[] {
  // An earlier version has written other files, for which there is only the seal.
  if (files === undefined || hasEarlierImage) return [];
  const recorded = [...storages.values()].filter((storage) => storage !== undefined);
  return [...new Set(recorded.flatMap((storage) => changedFiles(storage, files)))];
}

/** Whether a cluster has these secrets and no other key. */
export function hasSecrets(
  { keys = [], files }: Pick<ObservedCluster, "keys" | "files">,
  { gossipKey, rpcToken }: Secrets,
): boolean {
  return (
    keys.every((key) => key === gossipKey) &&
    files?.get(basename(keyringPath)) === keyringFile([gossipKey]) &&
    files.get(basename(tokenPath)) === rpcToken
  );
}
