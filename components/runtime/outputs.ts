import * as pulumi from "@pulumi/pulumi";
import type { Presence } from "../../lib/cluster/membership/presence.ts";
import type { PlannedMember } from "../../lib/cluster/plan/agents.ts";
import type { Member } from "../../lib/serf/members.ts";
import { advertisedEndpoint } from "../../lib/serf/start.ts";
import { runError } from "./inputError.ts";

type MemberAddress = Pick<Member, "name" | "address">;

export interface MemberOutput {
  readonly name: string;
  /** The member's address on the cluster's network. */
  readonly ip: string;
  /** With `advertise`: the `host:port` at which other machines reach its gossip port. */
  readonly endpoint?: string;
}

export function memberOutput({ name, address }: MemberAddress): MemberOutput {
  return { name, ip: address };
}

export function joinerOutput(joiner: PlannedMember): MemberOutput {
  return { ...memberOutput(joiner), ...endpointOutput(joiner) };
}

export function hostOutput(host: PlannedMember): MemberAddress & Pick<MemberOutput, "endpoint"> {
  const { address } = host.container.advertised ?? host;
  return { name: host.name, address, ...endpointOutput(host) };
}

function endpointOutput({ container }: PlannedMember): Pick<MemberOutput, "endpoint"> {
  return container.advertised ? { endpoint: advertisedEndpoint(container) } : {};
}

/** @param endpoint the `host:port` at which the host reaches its gossip port. */
export function seedOutput(seed: MemberAddress, endpoint: string) {
  return { ...memberOutput(seed), endpoint };
}

type Seed = pulumi.Input<Readonly<Record<"name" | "ip" | "endpoint", pulumi.Input<string>>>>;

/** The outputs of a stack, wherever its members run. docs/reference/pulumi.md describes them for users. */
export interface StackOutputs {
  /** The ID of the image on the engine that built it. */
  readonly image: pulumi.Output<string>;
  /** Null only after a partial run that has not created it. */
  readonly seed: Seed | pulumi.Output<pulumi.Unwrap<Seed> | null>;
  /** In index order. */
  readonly joiners: pulumi.Input<readonly MemberOutput[]>;
  /** The host agent (of the first engine, if there are several). Null if the hosts do not join. */
  readonly host: pulumi.Input<MemberAddress | null>;
  /** The members as the cluster saw them at the end of the last successful `up`. */
  readonly members: pulumi.Output<readonly Member[]>;
  /** The name of the cluster's network; resolves once the network exists. */
  readonly network: pulumi.Output<string>;
}

type MemberOutputs = Pick<StackOutputs, "seed" | "joiners" | "host">;

/** The same outputs without the members that a partial run has not created. */
export function onlyPresent(
  outputs: MemberOutputs,
  presence: pulumi.Output<Presence>,
): MemberOutputs {
  const { seed, joiners, host } = pulumi.all([outputs, presence]).apply(([planned, { names }]) => {
    const exists = (member: { name: string } | null) =>
      member !== null && names.includes(member.name);
    return {
      seed: exists(planned.seed) ? planned.seed : null,
      joiners: planned.joiners.filter(exists),
      host: exists(planned.host) ? planned.host : null,
    };
  });
  return { seed, joiners, host };
}

/** Adds the outputs of an edited `index.ts`. The scripts read the cluster's outputs, so none of those may be replaced. */
export function withOwnOutputs<Outputs extends object>(
  outputs: Outputs,
  own: pulumi.Inputs,
): Outputs {
  const taken = Object.keys(own).find((name) => Object.hasOwn(outputs, name));
  if (taken === undefined) return { ...outputs, ...own };
  throw runError(
    `index.ts adds the output ${taken}, which the stack already has; choose another name.`,
  );
}

/** The result of declaring a cluster. */
export interface DeclaredCluster {
  readonly outputs: StackOutputs;
  /** The output `seed` without a dependency on a container, whose replacement would replace what uses the output. */
  readonly stableSeed: Seed;
  /** Resolves when the rollout holds back no resource of the cluster any more. */
  readonly isDone?: Promise<unknown>;
}

/** What a layer has declared on top of the cluster. */
export interface DeclaredLayer {
  /** Resolves when its images are built or pulled, and its containers can start in them. Default: nothing waits for that. */
  readonly imagesChecked?: Promise<unknown>;
  /** The names of the data volumes that it declares. Default: none. */
  readonly volumes?: readonly string[];
  /** A destroy runs its safety checks before it deletes any of these resources. */
  readonly resources: readonly (pulumi.Resource | undefined)[];
  /** Rejects if the layer is not healthy at the end of the `up`. */
  readonly isDone: Promise<void>;
}
