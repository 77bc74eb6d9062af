import type * as pulumi from "@pulumi/pulumi";
import type { Member } from "../../lib/serf/members.ts";

type MemberAddress = Pick<Member, "name" | "address">;

export interface MemberOutput {
  readonly name: string;
  /** Its address on the cluster's network. */
  readonly ip: string;
}

export function memberOutput({ name, address }: MemberAddress): MemberOutput {
  return { name, ip: address };
}

/** @param endpoint the `host:port` at which the host reaches its gossip port. */
export function seedOutput(seed: MemberAddress, endpoint: string) {
  return { ...memberOutput(seed), endpoint };
}

/** The outputs of a stack, wherever its members run. docs/environments.md describes them for users. */
export interface StackOutputs {
  /** The ID of the image on the engine that built it. */
  readonly image: pulumi.Output<string>;
  readonly seed: pulumi.Input<Readonly<Record<"name" | "ip" | "endpoint", pulumi.Input<string>>>>;
  /** In index order. */
  readonly joiners: pulumi.Input<readonly MemberOutput[]>;
  /** The agent of the engine's host; of several, that of the first. Null if the hosts do not join. */
  readonly host: pulumi.Input<MemberAddress> | null;
  /** The members as the cluster saw them at the end of the last `up`. */
  readonly members: pulumi.Output<readonly Member[]>;
}

/** What a cluster that has been declared tells the program. */
export interface DeclaredCluster {
  readonly outputs: StackOutputs;
  /** The name of its network, which exists once the name is known. */
  readonly network: pulumi.Output<string>;
  /** Resolves when nothing of it waits for its turn any more. */
  readonly isDone?: Promise<unknown>;
}

/** What a layer has declared on top of the cluster. */
export interface DeclaredLayer {
  /** A destroy checks its guards before it deletes any of them. */
  readonly resources: readonly (pulumi.Resource | undefined)[];
  /** Rejects if the layer is not healthy at the end of the `up`. */
  readonly isDone: Promise<void>;
}
