import type * as pulumi from "@pulumi/pulumi";
import { UserError } from "../../lib/system/errors.ts";
import type { ClusterBase } from "./base.ts";
import type { Members } from "./member.ts";

export interface JoinHostArgs {
  /** The network, the volumes and the names. */
  readonly base: ClusterBase;
  /** The `host:port` that the host agent joins. With `join: gateway`, the others join the host agent instead. */
  readonly joinAddress: pulumi.Input<string>;
  /** The joiners. On several Docker engines, each host's agent starts after those on its engine. */
  readonly after: Members;
}

/**
 * The host-side join. A command resource starts the agent as a process; on another machine, the agent is a container.
 *
 * @returns undefined if the setting `hostAgent` is false.
 */
export function joinHost(
  name: string,
  { base, joinAddress, after }: JoinHostArgs,
): Members | undefined {
  // With another name, Pulumi would delete the previous resource last, and so stop the agent of the new one.
  if (name !== "host")
    throw new UserError(`index.ts gives joinHost the name ${name}, but it must be host.`);
  return base.joinHost(joinAddress, after);
}
