/** Where the members are asked about the declared events. */
import { engineNamed } from "../../docker/engine.ts";
import { hostNetwork } from "../containers/description.ts";
import type { DesiredStack } from "../desiredStack.ts";
import type { PlannedMember } from "../plan/agents.ts";
import { addressOf, type ContainerMember } from "../results/addressees.ts";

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
