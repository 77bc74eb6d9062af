import type { Fault } from "../long/failures/faults.ts";

// Each limit is several times the value in docs/reference/reliability.md, to allow for a machine busy with other tests.

/** The failures of whole hosts, by their keys in the recorded results. */
export const hostFaults = {
  engineBack: {
    what: "containers: an engine is killed with its host, and comes back, with `startAfterPowerLoss`",
    bound: 90,
  },
  engineCutOff: { what: "containers: an engine is cut off for a minute", bound: 60 },
  nodeKilled: { what: "services: a node is killed", bound: 40 },
  nodeBack: { what: "services: the killed node comes back", bound: 60 },
  nodeCutOff: {
    what: "services: a node is cut off until Swarm has replaced its tasks",
    bound: 60,
  },
  managerBack: {
    what: "services: one of three managers is killed, and comes back",
    bound: 60,
  },
} as const satisfies Readonly<Record<string, Fault>>;

export type HostFaultName = keyof typeof hostFaults;
