import type { Inventory } from "../../../lib/docker/found.ts";
import type { EngineInfo } from "../../../lib/docker/engineInfo.ts";

/** The inventory of a stack that does not exist. */
export const emptyInventory: Inventory = {
  containers: [],
  foreign: { containers: [], volumes: [], stackVolumes: [], images: [] },
  otherStates: { containers: [], networks: [], volumes: [] },
  networks: [],
  images: [],
  volumes: [],
};

/** The information that an engine reports about itself. */
export const facts: EngineInfo = {
  name: "here",
  kernel: "6.1.0",
  system: "Debian GNU/Linux 12 (bookworm)",
  isRootless: false,
  isConfinedSnap: false,
  remapsUsers: false,
  isSwarmNode: false,
  bridges: [],
};
