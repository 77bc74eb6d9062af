/** What a run of the apps benchmark records. The file apps.json is an {@link AppResults}. */
import type { Setting } from "../support/result.ts";
import type { Version } from "./names.ts";
import type { Visits } from "./visitors.ts";

/** What happened in a scenario. */
export interface Outcome extends Visits {
  readonly name: string;
  /** Until the tool reported completion, or the failure was over. */
  readonly seconds: number;
  /** A problem other than failed requests. */
  readonly error?: string;
}

/** Requests per second through a contender's balancer, and through a plain HAProxy to the same instances. */
export interface ThroughputRound {
  readonly own: number;
  readonly plain: number;
}

export interface AppMeasurement {
  readonly contender: string;
  /** The seconds of each release of one instance without load. */
  readonly idleReleases: number[];
  /** By the version of the web server. */
  readonly throughput: Partial<Record<Version, readonly ThroughputRound[]>>;
  readonly outcomes: Outcome[];
  /** Why the measurement could not be completed. */
  readonly error?: string;
}

export interface AppResults extends Setting {
  readonly measurements: readonly AppMeasurement[];
}
