import { type Names, volumesOn } from "../../naming/names.ts";
import type { AgentContainer } from "../containers/description.ts";
import type { PlacedMember } from "./members.ts";

/** What the containers of all members have in common. */
export interface ContainerDefaults extends Required<Pick<AgentContainer, "limits" | "profile">> {
  readonly names: Pick<Names, "network" | "volumes">;
}

/** The container of a member that runs only its agent, with no port, workload or option of its own. */
export function plainContainer(
  { names, limits, profile }: ContainerDefaults,
  { name, address, group, engine }: PlacedMember,
  image: string,
): AgentContainer {
  const volumes = volumesOn(names.volumes, engine);
  return { name, address, group, image, network: names.network, volumes, limits, profile };
}
