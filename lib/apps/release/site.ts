/** What a release needs from the outside. `dockerSite.ts` implements it with Docker. */

export interface AppContainer {
  /** Its ID on the engine. */
  readonly container: string;
  readonly group: string;
  /** The ID of its image. */
  readonly image: string;
  readonly isRunning: boolean;
  /** Whether a release has accepted the container. Docker then restarts it after an exit or a host reboot. */
  readonly isReleased: boolean;
  /** Whether a release has ever accepted a container of its group. */
  readonly isOfReleasedApp: boolean;
  /** The volumes that only one running container may have. */
  readonly volumes: readonly string[];
  /** Other resources that only one running container may have. */
  readonly claims: readonly string[];
  /** The names of the volumes and host folders that hold its data; see `dataAmong`. */
  readonly data: readonly string[];
}

export interface ReleasedApp {
  readonly group: string;
  readonly instances: readonly Pick<AppContainer, "container">[];
  /** The groups whose apps must be healthy before this app starts. Must not form a cycle. Default: none. */
  readonly after?: readonly string[] | undefined;
  /** How many instances that stop before their successors start may be down at once. Default: one after the other. */
  readonly atOnce?: number | undefined;
  /** Its `release` command, which {@link Site.prepare} runs. Default: none. */
  readonly release?: object | undefined;
}

/** Why an instance was not accepted. */
export interface Refusal {
  /** One or more sentences. */
  readonly reason: string;
  /** Whether the instance exited by itself. It may depend on another instance that was not ready yet. */
  readonly hasExited: boolean;
}

/** What a release changes: the containers, by ID, and the routing to them. Calls take effect in order. */
export interface Site {
  /** Every container of the stack's apps, except those that this release leaves alone. */
  containers(): Promise<readonly AppContainer[]>;
  /** Runs an app's `release` command before the first instance of a version starts. Throws if the command fails. */
  prepare(group: string): Promise<void>;
  /**
   * Before a candidate starts, its staged files are copied into its volumes.
   *
   * @param replaced the stopped containers whose requests it gets, even if the balancers are never switched.
   */
  start(container: string, replaced?: readonly string[]): Promise<void>;
  /** Stops a container gracefully, within its own stop timeout. */
  stop(container: string): Promise<void>;
  /** Restores the files in volumes that these stopped candidates have replaced. */
  restoreFiles(candidates: readonly string[]): Promise<void>;
  /** Marks exactly these containers as released, in one step; see {@link AppContainer}. */
  setReleased(containers: readonly string[]): Promise<void>;
  /** Records, for rollbacks and later releases, that these groups have their declared version. */
  record(groups: readonly string[]): Promise<void>;
  /**
   * Waits until a running instance passes its health check, unless it is released and was already running.
   *
   * @throws as soon as the signal aborts.
   */
  checkCandidates(container: string, signal: AbortSignal): Promise<Refusal | undefined>;
  /**
   * Checks once more a candidate that has passed. If it fails, it has to stay healthy for longer to pass the next time.
   */
  recheck(container: string): Promise<Refusal | undefined>;
  /**
   * Waits before a candidate that has exited starts again, a little longer each time.
   *
   * @returns false if its start timeout is over.
   * @throws as soon as the signal aborts.
   */
  awaitRetry(container: string, signal: AbortSignal): Promise<boolean>;
  /** Watches candidates while they serve their first requests, and returns the refusals as soon as there is one. */
  watch(containers: readonly string[]): Promise<readonly Refusal[]>;
  /** Waits for the health checks of released containers, and says what is wrong with those that fail. */
  findUnhealthy(containers: readonly string[]): Promise<readonly string[]>;
  /** Routes a group's name to these containers, or to the standby containers while none of these is running. */
  route(group: string, containers: readonly string[], standby: readonly string[]): Promise<void>;
  /** Switches the balancers to the declared instances, for all apps together. */
  switchOver(): Promise<void>;
  /** Prepares to undo `switchOver`, and does so as soon as that turns out to be needed. */
  switchBack(isNeeded: Promise<boolean>): Promise<void>;
  /** Waits until a container has finished its requests, up to its app's stop timeout. */
  drain(container: string): Promise<void>;
}
