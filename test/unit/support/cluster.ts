import { stateOf, types } from "./mocks.ts";

/** The labels of everything that belongs to the stack of the tests. */
export const labels = { "serf.project": "serf", "serf.stack": "test" };

/** The first resources in a state. Without them a preview knows neither the labels nor the secrets of the others. */
export const begun = stateOf([
  [types.provider, "default-engine", {}],
  [types.command, "secrets-gossip-key", {}],
  [types.command, "secrets-rpc-token", {}],
]);
