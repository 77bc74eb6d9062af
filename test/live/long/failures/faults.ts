/** A failure to test, and what is expected of the cluster. */
export interface Fault {
  /** The description in the documents' table and in the test's name. */
  readonly what: string;
  /** Whether a person has to run `up`. Default: the cluster recovers by itself. */
  readonly takesUp?: true;
  /**
   * Seconds within which the cluster must recover: after the failure, after the end of a lasting failure, or after the
   * start of a manual `up`.
   */
  readonly bound: number;
}

// Each limit is several times the value in docs/reference/reliability.md, to allow for a machine busy with other tests.

// Agents that come back find the others within a second or two.
const byItself = 15;

// Serf tries to reach a failed member every 30 s.
const oneReconnect = 45;

// An `up` waits up to 60 s for the cluster to form.
const oneUp = 90;

/** The failures, by their keys in the recorded results. */
export const faults = {
  joinerKilled: { what: "a joiner crashes", bound: byItself },
  seedKilled: { what: "the seed crashes", bound: byItself },
  seedGone: { what: "the seed is removed for good", takesUp: true, bound: oneUp },
  hostAgentKilled: { what: "the host agent crashes", takesUp: true, bound: oneUp },
  agentPaused: { what: "an agent hangs for 30 s", bound: byItself },
  halfCutOff: { what: "half of the members are cut off for a minute", bound: oneReconnect },
  packetLoss: {
    what: "20 joiners are added while 25 % of all packets are lost",
    takesUp: true,
    bound: 120,
  },
  engineRestarted: { what: "the engine is restarted", bound: 60 },
  hostRebooted: { what: "the host is rebooted: the containers", bound: 60 },
  hostRebootedAgent: {
    what: "the host is rebooted: the host agent",
    takesUp: true,
    bound: oneUp,
  },
  upKilled: { what: "`up` is killed at ten random moments", takesUp: true, bound: 120 },
  diskFull: { what: "a joiner crashes while its disk is full", bound: byItself },
  nameTaken: {
    what: "a new joiner's name is taken, until the other container is renamed",
    takesUp: true,
    bound: oneUp,
  },
} as const satisfies Readonly<Record<string, Fault>>;

export type FaultName = keyof typeof faults;
