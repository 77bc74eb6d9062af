import type { Inventory } from "../../../lib/docker/found.ts";
import type { EngineInfo } from "../../../lib/docker/engineInfo.ts";

/** What an engine has of a stack that is not there. */
export const emptyInventory: Inventory = {
  containers: [],
  foreign: { containers: [], volumes: [], stackVolumes: [], images: [] },
  namesakes: { containers: [], networks: [], volumes: [] },
  networks: [],
  images: [],
  volumes: [],
};

/** What an engine says of itself. */
export const facts: EngineInfo = {
  name: "here",
  kernel: "6.1.0",
  system: "Debian GNU/Linux 12 (bookworm)",
  isRootless: false,
  remapsUsers: false,
  isSwarmNode: false,
  bridges: [],
};
