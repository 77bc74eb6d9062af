/** Where a relay asks the members that are containers. */
import type { FoundContainer } from "../../docker/found.ts";
import { rpcPort } from "../../serf/config.ts";
import { hostNetwork } from "../containers/description.ts";
import { memberNameOf, namedAgent } from "../membership/own.ts";
import type { Addressee } from "./relay.ts";

export interface ContainerMember extends Addressee {
  readonly container: Pick<FoundContainer, "name" | "engine">;
}

/** A member on the host's network answers only on loopback. */
export function addressOf(isOnHost: boolean, address = ""): string {
  return isOnHost ? "" : `${address}:${rpcPort}`;
}

export function foundMember(container: FoundContainer): ContainerMember {
  const { address, addresses = {} } = container;
  const name = memberNameOf(namedAgent(container));
  return { name, address: addressOf(hostNetwork in addresses, address), container };
}

/** The container that reaches all of these members. */
export function hubOf(members: readonly ContainerMember[]): ContainerMember["container"] {
  return (members.find(({ address }) => address === "") ?? members[0]!).container;
}
