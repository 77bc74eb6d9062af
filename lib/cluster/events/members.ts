/** Where the members are asked about the declared events. */
import { engineNamed } from "../../docker/engine.ts";
import type { FoundContainer } from "../../docker/found.ts";
import { rpcPort } from "../../serf/config.ts";
import { hostNetwork } from "../containers/description.ts";
import type { DesiredStack } from "../desiredStack.ts";
import { memberNameOf, namedAgent } from "../membership/own.ts";
import type { PlannedMember } from "../plan/agents.ts";
import type { EventMember } from "./states.ts";

export type ContainerMember = Required<EventMember>;

/** A member on the host's network answers only on loopback. */
const addressOf = (isOnHost: boolean, address = ""): string =>
  isOnHost ? "" : `${address}:${rpcPort}`;

/** Those of the members that are containers. */
export function plannedMembers(
  { agents, engines }: Pick<DesiredStack, "agents" | "engines">,
  members: readonly PlannedMember[],
): (ContainerMember & { readonly group: string })[] {
  return members
    .filter(({ group }) => group !== "host" || !agents.isHostProcess)
    .map(({ name, group, engine, container: { advertised, network, address } }) => ({
      name: advertised?.memberName ?? name,
      group,
      address: addressOf(network === hostNetwork, address),
      container: { name, engine: engineNamed(engines, engine) },
    }));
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
