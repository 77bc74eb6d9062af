/** What a crash loop is, for members and app instances alike. */

export interface Restarts {
  /** Whether Docker waits to restart the container. */
  readonly isRestarting: boolean;
  /** How often Docker has restarted it after it exited by itself. */
  readonly restarts: number;
  /** In milliseconds by the Docker host's clock. */
  readonly startedAt: number;
}

/**
 * Whether a container has yet to recover from its exits: after each restart it has to run 10 s longer to count as stable,
 * up to a minute.
 */
export function isCrashLooping(
  { isRestarting, restarts, startedAt }: Restarts,
  now: number,
): boolean {
  return isRestarting || (restarts > 0 && now - startedAt < Math.min(restarts, 6) * 10_000);
}

/**
 * Whether a wait gives up on that recovery. A container gets three tries, and may exit once during the wait whatever
 * happened before: it may just have lost its connection to a database that was replaced.
 *
 * @param initial the restarts when the wait began. Default: the container is new.
 */
export function keepsExiting(restarts: number, initial = 0): boolean {
  return restarts >= 3 && restarts > initial + 1;
}

/**
 * Whether Docker delays a container's restarts. It restarts a container at once, and doubles the delay only while the
 * container's runs are short. Unlike {@link isCrashLooping}, this is false for a container that has exited once or twice.
 */
export function isBackedOff({ isRestarting, restarts, delay }: BackOff): boolean {
  return isRestarting || (keepsExiting(restarts) && delay >= 1000);
}

interface BackOff extends Omit<Restarts, "startedAt"> {
  /** Milliseconds from the container's last exit to its last start. */
  readonly delay: number;
}

export function howOften(restarts: number): string {
  return restarts > 1 ? `${restarts} times` : "once";
}
